#!/usr/bin/env bats
# The destination after all nodes were lost and the cluster was rebuilt from it.
# shellcheck disable=SC2154,SC1091

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/deployment.bash"
	[ -n "${LIFEBOAT_LONG-}" ] || skip "runs only with --long"
}

teardown() { deployment_stop; }

state() { # [OPTION...]
	as_operator get offsite:latest /state -o raw --identity "$identity" "$@"
}

# Write VALUE, which only the change logs have, and stop the daemons.
end_with() { # VALUE
	deployment put /state "$1"
	deployment stop_daemons
	[ "$(state)" = "$1" ]
}

rebuild() { # TOKEN NODE-PREFIX [RESTORE-OPTION...]
	local node

	deployment lose_all "$1" "$2"{1,2,3}
	deployment restore latest --safe-revision "$(date +%s)" "${@:3}"
	deployment start_daemons
	for node in "$2"{1,2,3}; do
		deployment status "$node" | jq -e .healthy
	done
}

@test "latest follows each rebuild, and the former timelines stay selectable" {
	deployment_start '{"pitr_window": "2d"}'
	deployment put /state early
	sleep 3
	early=$(date +%s)
	sleep 1
	end_with first

	rebuild second m
	[ "$(state)" = first ]
	end_with second
	rebuild third n
	[ "$(state)" = second ]
	end_with third
	rebuild fourth m --at "$early"
	[ "$(state)" = early ]
	end_with fourth
	as_operator snapshot verify --destination offsite --identity "$identity"

	run -0 as_operator snapshot list --destination offsite
	mapfile -t ids < <(grep -oP '^timeline \K\S+(?=: revisions)' <<<"$output")
	[ "$(for id in "${ids[@]}"; do state --timeline "$id"; echo; done | xargs)" = \
		'first second third fourth' ]
	run -4 state --timeline 1
	[[ $output == *"${ids[3]}"* ]]

	mapfile -t files < <(as_operator snapshot list --destination offsite --json |
		jq -r '"offsite:" + .[].file')
	run -4 as_operator snapshot delete "${files[@]: -3}"
	[[ $output == *"no verified snapshot would remain"* ]]
	as_operator snapshot delete "${files[@]:0:9}"
	[ "$(state)" = fourth ]
}
