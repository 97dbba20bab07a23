#!/usr/bin/env bats
# Follow docs/create-cluster.md: three control plane nodes, four workers and a
# load balancer.
# shellcheck disable=SC2154

teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

# Print the page's cluster.yml, with the lab's images instead of its version.
lab_cluster_yml() {
	local lab_yml page_yml

	lab_yml=$(recipe 0 0)
	page_yml=$(page docs/create-cluster.md '2. Write cluster.yml' | tr -d '\0')
	sed "/^kubernetes_version:/d; /^services:/a\\$(grep kubeproxy: <<<"$lab_yml")" \
		<<<"$page_yml"
	sed '1d; /^services:/,$d' <<<"$lab_yml"
}

@test "create-cluster.md builds seven nodes and passes a restore drill" {
	[ -n "${LIFEBOAT_LONG-}" ] || skip "runs only with --long: seven nodes"
	bats_require_minimum_version 1.5.0
	load cluster
	# shellcheck source=tests/etcd/pages.sh
	source "$BATS_TEST_DIRNAME/../etcd/pages.sh"
	cd "$BATS_TEST_TMPDIR"
	"$lab" up --for $$ --workers 5 >&2
	lab_cluster_yml >cluster.yml

	PATH=$root/build:$PATH
	mapfile -d '' -t step < <(page docs/create-cluster.md '3. Build the cluster'
		page docs/create-cluster.md '4. Test a restore')
	[ ${#step[@]} -eq 2 ]
	run -0 "$lab" run bash -euxc "${step[0]}"
	[ "$(grep -cE '^[mw][0-9] +Ready ' <<<"$output")" -eq 7 ]
	run -0 "$lab" run bash -euxc "${step[1]}"
	[[ $output == *" etcd "*"first"* ]]

	kubectl create -f - <<-'END'
	apiVersion: apps/v1
	kind: Deployment
	metadata: {name: hello}
	spec:
	  replicas: 2
	  selector: {matchLabels: {app: hello}}
	  template:
	    metadata: {labels: {app: hello}}
	    spec:
	      affinity:
	        podAntiAffinity:
	          requiredDuringSchedulingIgnoredDuringExecution:
	          - labelSelector: {matchLabels: {app: hello}}
	            topologyKey: kubernetes.io/hostname
	      containers: [{name: hello, image: "lifeboat-lab/pause:3.2"}]
	END
	kubectl rollout status --timeout 60s deployment/hello
	run -0 kubectl get pods -o 'jsonpath={range .items[*]}{.spec.nodeName}{"\n"}{end}'
	[ "$(sort -u <<<"$output" | wc -l)" -eq 2 ]
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
}
