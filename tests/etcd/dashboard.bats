#!/usr/bin/env bats
# The Grafana dashboard's queries work on the metrics of a real daemon, and the
# alerts for destinations fire when they should.
# lib.sh and snap.bash set variables, and the dashboard has its own.
# shellcheck disable=SC2154,SC1091,SC2016

load one
load ping
load status

queries() {
	jq -r '.panels[].targets[].expr, (.templating.list[].query |
		capture("^\\w+\\((?<series>.*?)(, name)?\\)$").series)' \
		"$etcd_root/share/in-cluster/dashboard.json" |
		sed 's/\$instance/m1/g; s/\$cluster/prod/g; s/\$__range/3d/g'
}

exports() { # NAME...
	local name

	curl -fsS "$(metrics_url)/metrics" >"$D/metrics"
	for name; do grep -q "^${name}[ {]" "$D/metrics" || return 1; done
}

# Run a daemon with every optional feature, and save its metrics in $D/metrics.
scrape() {
	mkdir "$D/copies"
	ping_to /check
	cat >>"$D/c.yml" <<-END
	destinations: [{url: $D/copies}]
	cluster_name: prod
	reconcile: {every: 1s}
	drill: {every: 1d, etcd: $etcd}
	END
	snap_run daemon --config "$D/c.yml" --listen 127.0.0.1:0
	until_true logged verdict=verified
	etcd_ctl_at one put another revision
	kill -USR1 "$daemon"
	write_receipt "$D/copies" true
	until_true exports lifeboat_changes_verified lifeboat_drill_ok \
		lifeboat_pitr_unbroken_timestamp_seconds \
		lifeboat_destination_last_verified_timestamp_seconds \
		lifeboat_destination_{drill_ok,window_start_timestamp_seconds}
}

# Print a promtool test in which the saved metrics stay constant for 5 minutes.
promtool_test() {
	queries | jq -Rn --rawfile metrics "$D/metrics" '{tests: [{
		interval: "1m",
		input_series: [$metrics + "up 1" | splits("\n") |
			capture("^(?<name>\\w+)({(?<labels>.*)})? (?<value>\\S+)$") |
			{series: "\(.name){job=\"lifeboat\",instance=\"m1\",\(.labels // "")}",
			 values: "\(.value)+0x5"}],
		promql_expr_test: [inputs | {expr: "count(\(.)) > bool 0",
			eval_time: "5m", exp_samples: [{labels: "{}", value: 1}]}]}]}'
}

@test "every query of the dashboard returns data" {
	scrape
	[ "$(queries | wc -l)" -ge 20 ]
	for name in $(queries | grep -o 'lifeboat_[a-z_]*' | sort -u); do
		exports "$name" || { echo "not exported: $name"; return 1; }
	done
	labels=$(grep -oP '(?<={{)\w+|(?<= by \()\w+' \
		"$etcd_root/share/in-cluster/dashboard.json" | sort -u)
	for label in $labels; do
		[ "$label" = instance ] || grep -q "[{,]$label=" "$D/metrics"
	done
	promtool=$("$etcd_root/scripts/promtool" --list) ||
		skip "only the names were checked; see scripts/promtool"
	promtool_test >"$D/test.yml"
	"$promtool" test rules "$D/test.yml"
	# Another cluster's selection has none of these instances.
	sed 's/name=~\\"prod/name=~\\"other/' "$D/test.yml" >"$D/other.yml"
	run -1 "$promtool" test rules "$D/other.yml"
	"$promtool" check rules "$etcd_root/share/prometheus/lifeboat.rules.yml"
}

@test "each fault of a destination raises one alert, and a good one raises none" {
	promtool=$("$etcd_root/scripts/promtool" --list) ||
		skip "there is no promtool; see scripts/promtool"
	"$promtool" test rules "$etcd_root/tests/data/destination_alerts.yml"
}

@test "a certificate that expires within 30 days is reported everywhere" {
	load ../aged/past
	create_old_ca 3621 "$D/host/etc/kubernetes/pki/ca" old
	create_old_ca 3000 "$D/host/etc/kubernetes/pki/etcd/ca" newer
	snap_run daemon --host-root "$D/host" --listen 127.0.0.1:0
	until_true logged verdict=verified
	name=lifeboat_certificate_expiry_timestamp_seconds
	until_true exports $name
	left=$(($(sed -n "s/^$name //p" "$D/metrics") - $(date +%s)))
	[ $(((left + 3600) / 86400)) -eq 29 ]
	for path in / /status; do
		curl -fsS "$(metrics_url)$path" | grep -q 'pki/ca.crt expires at'
	done
	promtool=$("$etcd_root/scripts/promtool" --list) ||
		skip "the alert was not checked; see scripts/promtool"
	alert='count(ALERTS{alertname="LifeboatCertificateExpiring",alertstate="firing"})'
	cat >"$D/test.yml" <<-END
	rule_files: [$etcd_root/share/prometheus/lifeboat.rules.yml]
	tests:
	- interval: 1m
	  input_series:
	  - {series: '$name{instance="due"}', values: ${left}x20}
	  - {series: '$name{instance="valid"}', values: $((31 * 86400))x20}
	  promql_expr_test:
	  - {expr: '$alert', eval_time: 20m, exp_samples: [{labels: "{}", value: 1}]}
	END
	"$promtool" test rules "$D/test.yml"
}
