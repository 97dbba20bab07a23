#!/usr/bin/env bats
# Released options and keys keep working, and the reference is up to date.
# shellcheck disable=SC2154  # set by run

setup() {
	load ../common
	bats_require_minimum_version 1.5.0
	root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	bin=${BIN:-$root/build}
	released=$root/tests/data/released/6c1e28a
	cd "$BATS_TEST_TMPDIR" || return 1
	: >empty.yml
}

# Print a valid value for an option.
value_of() { # PROGRAM OPTION
	case $1$2 in
	*--config) echo empty.yml ;;
	provision--listen) echo 6443 ;;
	*--listen) echo 127.0.0.1:1 ;;
	*--compression) echo fast ;;
	*--format) echo archive ;;
	*--key-type) echo rsa-2048 ;;
	*--log-format | restore--output) echo json ;;
	*--log-level) echo info ;;
	*--service) echo etcd ;;
	*timeout | *--creation | *--changes | *--jitter | *--retention | \
		*--drill-every | *--wait-proof) echo 5s ;;
	*) echo 1 ;;
	esac
}

# The surplus arguments are reported only if the option has been accepted, and
# they keep the command from running.
accepts() { # PROGRAM COMMAND OPTION
	local extra=(a b c d e f) output

	case $2 in verify | pin | unpin) extra=(a --print-config) ;; esac
	for form in "$3" "$3=$(value_of "$1" "$3")"; do
		output=$("$bin/lifeboat-$1" "$2" "${extra[@]}" "$form" 2>&1) &&
			return 0
		[[ $output != *"unexpected argument"* ]] || return 0
	done
	echo "$*: $output"
	return 1
}

@test "every released option is accepted by its command" {
	[ "$(wc -l <"$released/options.txt")" -eq 348 ]
	while read -r program command option; do
		accepts "$program" "$command" "$option"
	done <"$released/options.txt"
	run ! accepts restore ls --dry-run
	run ! accepts snapshotd pin --unknown
}

has_interface_of() { # RELEASE OPTION-COUNT
	local last=$root/tests/data/released/$1

	[ "$(wc -l <"$last/options.txt")" -eq "$2" ]
	while read -r command; do
		# shellcheck disable=SC2086  # one or two words
		"$bin/lifeboat" $command --help |
			sed -nE "s/^  (-., |    )(--[a-z0-9-]+).*/$command \\2/p"
	done < <(sed 's/ --.*//' "$last/options.txt" | uniq) >options
	run -1 grep -vxF -e 'help --help' -f options "$last/options.txt"
	"$bin/lifeboat" daemon run --print-config \
		--config "$last/print-config.yml" >printed
	run ! grep '^<' <(diff "$last/print-config.yml" printed)
}

@test "lifeboat has every released command and option, and reads its configuration" {
	has_interface_of c4584d9a 667
	has_interface_of e703d500 820
}

@test "the other program names have exactly their released commands and options" {
	for program in lifeboat-{snapshotd,restore,provision} rke; do
		(exec -a "$program" "$bin/lifeboat" --completion) |
			sed -nE "s/^\t'([a-z -]+)'\) words='([^']*)--help'.*/\1:\2/p" |
			while IFS=: read -r command options; do
				tr ' ' '\n' <<<"${options/--print-config/}" |
					LC_ALL=C sort | xargs echo "$program" "$command"
			done
	done | diff "$root/tests/data/released/da0e2999/links.txt" -
}

@test "the other program names keep their short, former and hidden options" {
	accepts restore data-dir --status-hash
	accepts restore cluster --explicit-target
	"$bin/lifeboat-restore" doctor --skip-rescue --config c.yml --print-config
	"$bin/lifeboat-restore" data-dir one -n m1 -d data --print-config
	"$bin/lifeboat-snapshotd" save -n latest -c empty.yml --print-config
	run -6 "$bin/lifeboat-provision" snapshot save -n one other.yml
	[[ $output == *other.yml* ]]
	run -6 "$bin/lifeboat-provision" cert list --dry-run=false --service all
}

# The earlier default of `reserve` could fill etcd's disk, and the default window was
# shorter.  `extra_snapshot_after` and `reconcile` are new.
released_settings() {
	sed -e 's/^reserve: 67108864$/reserve: auto/' -e '30s/1d/3d/' \
		-e '30a extra_snapshot_after: auto\nreconcile:\n  every: 10m\n  read_back: 1d' \
		"$released/print-config.yml"
}

@test "released configurations are read, and print the same keys" {
	"$bin/lifeboat-snapshotd" run --print-config \
		--config "$released/snapshotd.yml" >printed
	diff <(released_settings) printed
	"$bin/lifeboat-snapshotd" run --print-config --config printed |
		diff printed -
	"$bin/lifeboat-snapshotd" run --print-config --config empty.yml \
		--reserve 64MiB --pitr-window 24h >defaults
	"$bin/lifeboat-snapshotd" run --print-config \
		--config "$released/every-key.yml" | diff defaults -
	sed 's/^# \(- at\|  \)/\1/' "$released/every-key.yml" >places.yml
	run -0 "$bin/lifeboat-snapshotd" run --print-config --config places.yml
	[[ $output == *'keys: "/etc/lifeboat/store.keys"'*"changes_every: 10s"* ]]
}

@test "lifeboat prints the current keys, which mean the same" {
	"$bin/lifeboat" daemon run --print-config \
		--config "$released/snapshotd.yml" >current.yml
	for key in interval pitr_window low_priority full_compare destinations url; do
		grep -q "^ *$key:" current.yml
	done
	"$bin/lifeboat-snapshotd" run --print-config --config current.yml |
		diff <(released_settings) -
}

configure() { # YAML [OPTION...]
	echo "$1" >c.yml
	"$bin/lifeboat" daemon run --print-config --config c.yml "${@:2}"
}

@test "guessed keys work or get a suggestion, and both names are an error" {
	run -0 configure 'retention: 7d'
	[[ $output == *"  age: 7d"* ]]
	run -2 configure 'retention: 6'
	run -2 configure 'schedule: "@daily"'
	[[ $output == *"did you mean 'cron'?" ]]
	run -2 configure 'destinations: [{url: /x, credentials: /y}]'
	[[ $output == *"did you mean 'credentials_file'?"* ]]
	run -2 configure '{interval: 1h, creation: 2h}'
	[[ $output == *"'creation' is the former name of 'interval'"* ]]
	run -2 configure '{}' --interval 1h --creation 2h
	run -0 configure 'creation: 2h' --interval 1h
	[[ $output == *"interval: 1h"* ]]
	LIFEBOAT_CONFIG=c.yml run -0 "$bin/lifeboat-snapshotd" run --print-config
	[[ $output == *"creation: 2h"* ]]
	LIFEBOAT_PLACES=c.yml run -0 "$bin/lifeboat" daemon run --print-config
	[[ $output == *"interval: 2h"* ]]
	LIFEBOAT_CONFIG=c.yml LIFEBOAT_PLACES=d.yml run -2 "$bin/lifeboat" ls latest
	[[ $output == *"LIFEBOAT_PLACES is the former name"* ]]
}

@test "docs/reference is up to date" {
	BUILD=$bin "$root/scripts/reference" --check
}
