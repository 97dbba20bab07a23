#!/usr/bin/env bats
# Check README.md and docs/ against the program: commands, configuration, links,
# quoted messages, JSON fields and log events.
# Each test runs in a subshell.
# shellcheck disable=SC2030,SC2031

# Sections whose commands no test extracts, and the test that covers the same task.
covered_elsewhere='
README.md|Run the demo|scripts/demo
README.md|Test|scripts/check
README.md|Use|tests/lab/reference.bats
README.md|Install|tests/scripts/bare.bats
docs/security.md|Sign the backups|tests/etcd/service.bats
docs/install.md|Run on macOS or in CI|tests/dist/release.bats
docs/create-cluster.md|Adopt an RKE cluster|tests/scripts/plan.bats
docs/create-cluster.md|Adopt a kubeadm cluster|tests/lab/kubeadm.bats
docs/upgrade.md|Renew certificates|tests/lab/up.bats
docs/upgrade.md|Rotate the CA|tests/lab/up.bats
docs/cluster-backups.md|Save, list and fetch snapshots|tests/lab/restore.bats
docs/contributing.md|What must pass|scripts/check
docs/contributing.md|Try it on one machine|tests/lab/lab.bats
docs/destinations.md|Recover deleted or overwritten backups|tests/etcd/object_stores.bats
docs/destinations.md|Use the copies|tests/etcd/destinations.bats
docs/cluster-backups.md|Run a drill|tests/lab/restore.bats
docs/migrate.md|Migrate the cluster|tests/lab/migration.bats
docs/migrate.md|Finish the migration|tests/lab/migration.bats
docs/nodes.md|Apply a change|tests/lab/up.bats
docs/rebuild.md|Rebuild a kubeadm control plane|tests/lab/reference.bats
docs/rebuild.md|A new control plane endpoint|tests/lab/rebuild.bats
docs/rebuild.md|Rehearse a rebuild|tests/lab/rehearsal.bats
docs/rebuild.md|Rebuild from a cluster.yml|tests/lab/restore.bats
docs/create-cluster.md|Remove a cluster|tests/lab/up.bats
docs/replace-member.md|With a cluster.yml|tests/lab/restore.bats
docs/replace-member.md|With --ssh|tests/lab/unmanaged.bats
docs/replace-member.md|On empty hosts|tests/lab/rebuild.bats
docs/replace-member.md|On any other etcd|tests/etcd/member_replace.bats
docs/rescue.md|Recover doubtful keys|tests/etcd/rescue.bats
docs/rescue.md|Rescue a cluster|tests/etcd/rescue.bats
docs/rescue.md|Rescue a member that was restored|tests/etcd/rescue.bats
docs/restore-cluster.md|Restore a managed cluster|tests/lab/restore.bats
docs/restore-cluster.md|Restore kubeadm or kubespray|tests/lab/unmanaged.bats
docs/restore-cluster.md|Restore node files|tests/lab/node_files.bats
docs/restore-cluster.md|Roll back a kubeadm upgrade|tests/lab/node_files.bats
docs/restore-cluster.md|If hosts are permanently lost|tests/lab/unmanaged.bats
docs/restore-etcd.md|Restore a systemd service|tests/lab/systemd_etcd.bats
docs/revert.md|Revert an object|tests/kube/revert.bats
docs/revert.md|Revert a period|tests/kube/revert.bats
docs/runbook.md|etcd has quorum|tests/etcd/member_replace.bats
docs/runbook.md|All control plane nodes are lost|tests/lab/reference.bats
docs/runbook.md|Quorum is lost|tests/lab/restore.bats
docs/security.md|Respond to a leaked key|tests/lab/up.bats
docs/verification.md|Copy etcd from a node|tests/lab/reference.bats
docs/pitr.md|When etcd restarts empty|tests/etcd/timelines.bats
docs/undelete.md|Recover from a damaged database|tests/etcd/undelete.bats
docs/restore-cluster.md|Roll back an interrupted restore|tests/lab/restore_kills.bats
docs/upgrade.md|Upgrade the cluster|tests/lab/newest.bats'

setup() {
	load ../common
	bats_require_minimum_version 1.5.0
	root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	# shellcheck source=tests/etcd/pages.sh
	source "$root/tests/etcd/pages.sh"
	cd "$root" || return 1
	pages=(README.md docs/*.md docs/reference/{checks,clusters,daemon,diagnosis}.md
		docs/reference/{objects,providers,restores,space,storage,timelines,upgrading}.md)
}

# Print the headings whose section may have a code block.
code_headings() { # FILE
	awk '/^ *```/ { code = !code } !code && sub(/^#+ /, "") { heading = $0; next }
		(code || /^    /) && !seen[heading]++ { print heading }' "$1"
}

# Print the code blocks of all pages, each terminated by a NUL.
all_blocks() { # LANGUAGE
	local file heading

	for file in "${pages[@]}"; do
		while read -r heading; do
			page "$file" "$heading" "$1"
		done < <(code_headings "$file")
	done
}

@test "every section with commands is covered by a test" {
	local file heading test failed=0

	for file in "${pages[@]}"; do
		while read -r heading; do
			[ -n "$(page "$file" "$heading" sh | tr -d '\0')" ] || continue
			test=$(grep -F "$file|$heading|" <<<"$covered_elsewhere") ||
				test=$(grep -lF -e "$file '$heading'" \
					-e "$file \"$heading\"" tests/*/*.bats \
					tests/etcd/pages.sh) || test=
			[ -e "$(head -n 1 <<<"${test##*|}")" ] || {
				echo "no test runs the commands of '$heading' in $file;" \
					"add them to tests/etcd/pages.bats, or name a test here"
				failed=1
			}
		done < <(code_headings "$file")
	done
	[ $failed -eq 0 ]
}

@test "the README and the installation page give the same commands" {
	[ "$(step 1 README.md Install)" = \
		"$(step 1 docs/install.md 'Install the package')" ]
}

# Print the lifeboat commands in code blocks, tables and prose, one per line.
# shellcheck disable=SC2016  # the backticks are Markdown
commands() {
	local groups='snapshot|restore|member|daemon|cluster|cert'

	{
		all_blocks sh | tr -d '\0' | sed -e ':a; /\\$/ { N; s/\\\n *//; ba }' |
			grep -oE '(^|\$\()lifeboat .*'
		cat CHANGELOG.md "${pages[@]}" | grep -oE '`[^`]+`' | tr -d '`' |
			grep -vxF 'cluster ID mismatch' | grep -v "^snapshot directory '" |
			sed -nE "s/^($groups) /lifeboat &/; /^lifeboat /p"
	} | sed -E 's/^\$\((.*)\)$/\1/; s/ +#.*//; s/ [|>&].*//; s/--revision N/--revision 1/' |
		sort -u
}

# --print-config keeps the command from running.  Commands without it refuse
# only after they have parsed the line.  Prose often omits the arguments.
is_accepted() { # ARGUMENT...
	local accepted="--print-config applies only to|' needs "

	result=$("$root/build/lifeboat" "$@" --print-config 2>&1) ||
		[[ $result =~ $accepted ]]
}

@test "the program accepts every command, option and value in the manual" {
	local all line words result failed=0

	all=$(commands)
	[ "$(wc -l <<<"$all")" -gt 100 ]
	cd "$BATS_TEST_TMPDIR"
	echo "dir: $PWD" >snapshotd.yml
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
	while read -r line; do
		# shellcheck disable=SC2034  # the manual's commands use these variables
		local P=/p NAME=m1 ADDRESS=10.0.0.11 SOURCE=latest RESTORE_TIME=1 before=10m
		eval "words=($line)"
		is_accepted "${words[@]:1}" || {
			echo "$line: $result"
			failed=1
		}
	done <<<"$all"
	for line in 'get latest pod/a -o xml' 'ls --revision soon' \
		'cert rotate --service none' 'cluster lb --timeout long' \
		'snapshot prune --keep all'; do
		read -ra words <<<"$line"
		! is_accepted "${words[@]}" || {
			echo "$line: the invalid value went unnoticed"
			failed=1
		}
	done
	[ $failed -eq 0 ]
}

@test "the program accepts every command that a message quotes" {
	local all line words result failed=0

	all=$(python3 tests/scripts/check_docs.py commands | grep -vE '^lifeboat (1|COMMAND)')
	[ "$(wc -l <<<"$all")" -gt 50 ]
	cd "$BATS_TEST_TMPDIR"
	echo "dir: $PWD" >snapshotd.yml
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
	while read -r line; do
		# A message may name an option without its value.
		read -ra words <<<"$(sed -E 's/ --(ssh|ca-cert)$/& 1/' <<<"$line")"
		is_accepted "${words[@]:1}" || {
			echo "$line: $result"
			failed=1
		}
	done <<<"$all"
	[ $failed -eq 0 ]
}

@test "every configuration example is valid" {
	local example key clusters=0 daemons=0 dir=$BATS_TEST_TMPDIR

	key=$(age-keygen 2>/dev/null | age-keygen -y)
	touch "$dir"/{kubernetes,etcd}.tar "$dir/canal.yaml"
	while IFS= read -r -d '' example; do
		echo "$example"
		# tests/scripts/chart.bats checks the chart's values.
		[[ $example != '# '@(values|restore).yaml$'\n'* ]] || continue
		if [[ $example == $'# /etc/lifeboat/snapshotd.yml\n'* ]]; then
			echo "${example/age1.../$key}" >"$dir/snapshotd.yml"
			build/lifeboat daemon run --config "$dir/snapshotd.yml" \
				--print-config >/dev/null
			daemons=$((daemons + 1))
			continue
		fi
		[[ $example == $'# cluster.yml\n'* ]]
		[[ $example == *$'\nnodes:\n'* ]] || example+='
kubernetes_version: v1.32.6-rancher1-1
nodes: [{address: 10.0.0.11, user: rke, role: [controlplane, etcd, worker]}]'
		echo "$example" >"$dir/cluster.yml"
		env -C "$dir" "$root/build/lifeboat" cluster check >"$dir/report" ||
			{ cat "$dir/report"; return 1; }
		grep ' 0 errors' "$dir/report"
		clusters=$((clusters + 1))
	done < <(all_blocks yaml)
	[ $clusters -ge 10 ]
	[ $daemons -ge 10 ]
}

@test "links point to pages and headings that exist" {
	python3 tests/scripts/check_docs.py links
}

@test "the manual has at most 30 pages and 28,000 words outside the reference" {
	local guides=(docs/*.md)

	[ ${#guides[@]} -le 30 ]
	[ "$(cat "${guides[@]}" | wc -w)" -le 28000 ]
}

@test "the index lists every page" {
	local page

	cd docs
	for page in *.md reference/*.md; do
		echo "$page"
		[ "$page" = README.md ] || grep -qF "]($page)" README.md
	done
}

@test "every message in troubleshooting.md exists in the source" {
	python3 tests/scripts/check_docs.py messages
}

@test "every JSON field in the source is in reference/json.md" {
	python3 tests/scripts/check_docs.py json
}

@test "reference/log-events.md matches the log events in the source" {
	python3 tests/scripts/check_docs.py events
}
