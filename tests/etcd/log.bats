#!/usr/bin/env bats
# lifeboat-restore log: what it selects, and how it reports periods that the
# change log does not cover.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	export TZ=UTC
	etcd_start live "$(etcd_versions | tail -n 1)" "$etcd_dir/live" \
		--unsafe-no-fsync
}

teardown() { etcd_teardown; }

put() { etcd_ctl_at live put "$1" "${2:-1}" >/dev/null; }
now() { date +%FT%T.%3NZ; }

# Write a change log of these revisions, with the current time.
record() { # FIRST LAST NODE
	"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url live)" \
		"$folder" "$@" >/dev/null
}

@test "log names the periods that the change log does not cover" {
	before=$(now)
	put first
	record 2 2 a
	put missed
	in_gap=$(now)
	put second
	also_in_gap=$(now)
	record 4 4 b
	after=$(now)

	run -0 --separate-stderr "$restore" log "$folder"
	[ ${#lines[@]} -eq 2 ]
	[[ $stderr == "warning: changes from "*" are unknown: "*"has a gap" ]]
	run -0 --separate-stderr "$restore" log "$folder" --since "$in_gap"
	[[ $output == *second && $output != *first* ]]
	[[ $stderr == *"from ${in_gap/T/ } to "*"has a gap"* ]]
	run -6 "$restore" log "$folder" --since "$in_gap" --until "$also_in_gap"
	[[ $output == *"from ${in_gap/T/ } to ${also_in_gap/T/ } are unknown"* ]]

	run -0 "$restore" log "$folder" --since "$before"
	[[ ${lines[0]} == *"from ${before/T/ } to "*"starts later" ]]
	run -6 "$restore" log "$folder" --until "$before"
	[[ $output == *"does not cover"*"hint: it starts at "* ]]
	run -6 "$restore" log "$folder" --since "$after"
	[[ $output == *"from ${after/T/ } to "*"ends earlier"* ]]
	run -0 "$restore" log "$folder" --since "$before" \
		--until "$(date -d '10 minutes' +%H:%M)"
	[[ $output == *first*second*"ends earlier" ]]
	run -2 "$restore" log "$folder" --since "$after" --until "$before"
}

@test "log prints times that are valid input in any time zone" {
	put key
	record 2 2 a
	TZ=IST-5:30 run -0 "$restore" log "$folder"
	read -r day time _ <<<"$output"
	[[ $time == *+05:30 ]]
	run -0 "$restore" log "$folder" --since "$day $time" --until "$day $time"
	[[ $output == *"  create "*key* ]]
}

@test "log selects by namespace and kind, and reports a misspelt kind" {
	put /registry/namespaces/shop
	put /registry/namespaces/bank
	put /registry/configmaps/shop/prices
	put /registry/persistentvolumes/disk
	record 2 5 a
	run -0 "$restore" log "$folder" -n shop
	[ ${#lines[@]} -eq 2 ]
	[[ $output == *namespaces/shop*configmaps/prices ]]
	run -0 "$restore" log "$folder" ns,pv -n shop
	[ ${#lines[@]} -eq 2 ]
	[[ $output == *namespaces/shop*persistentvolumes/disk ]]
	run -0 "$restore" log "$folder" pods -n shop
	[[ $output == *"no matching entries from "* && $output != *spelling* ]]
	run -6 "$restore" log "$folder" podz
	[[ $output == *"unrecognized kind 'podz'"*pods* ]]
	run -0 "$restore" log "$folder" cm,wdg
	[[ $output == *configmaps/prices*"no entry has the kind 'wdg'"* ]]
}

@test "log, ls and diff show keys of other applications in full" {
	keys=(/app/config /billing/config /app/jobs/1 /billing/jobs/1)
	etcd_ctl_at live snapshot save "$etcd_dir/a.db"
	for key in "${keys[@]}"; do put "$key"; done
	put /custom/configmaps/shop/prices '{"apiVersion":"v1","kind":"ConfigMap"}'
	etcd_ctl_at live snapshot save "$etcd_dir/b.db"
	record 2 6 a
	for out in "$("$restore" log "$folder")" "$("$restore" ls "$etcd_dir/b.db")" \
		"$("$restore" diff "$etcd_dir"/{a,b}.db)"; do
		for key in "${keys[@]}"; do [[ $out == *" $key"* ]]; done
		[[ $out == *" configmaps/prices"* ]]
	done
}

@test "the next change that is shown is not a lease renewal" {
	etcd_ctl_at live snapshot save "$folder/base.db"
	put /registry/configmaps/shop/a
	put /registry/leases/kube-system/scheduler
	put /registry/configmaps/shop/b
	put /registry/leases/kube-system/scheduler
	record 2 5 a
	run -0 "$restore" ls "$folder/base.db" --revision 2
	[[ $output == *"; next: "*" create configmaps/b in shop"* ]]
	run -0 "$restore" ls "$folder/base.db" --revision 4
	[[ $output == *"; next: "*" update leases/scheduler"* ]]
}

@test "the rows of other namespaces are not a gap" {
	local ending='{"apiVersion":"v1","kind":"Pod","metadata":{"deletionTimestamp":"2026-01-01T10:00:00Z"}}'

	for _ in 1 2 3; do
		put /registry/pods/shop/web "$ending"
		put /registry/pods/bank/a
		put /registry/pods/bank/b
	done
	record 2 10 a
	run -0 "$restore" log "$folder" -n shop --deletions
	[[ ${#lines[@]} -eq 1 && $output == *" 2 "*pods/web* ]]
}
