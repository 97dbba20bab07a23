# shellcheck shell=bash
# Render the Helm chart, and query the result.

chart=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)/share/chart/lifeboat

# Set $helms to the installed versions of Helm, and $helm to the newest.
chart_setup() {
	mapfile -t helms < <("$chart/../../../scripts/helm-versions" --list | cut -d ' ' -f 2-)
	[ ${#helms[@]} -gt 0 ] || skip "Helm is not installed; see scripts/helm-versions"
	helm=${helms[-1]}
	export KUBECONFIG=/dev/null HELM_{CACHE,CONFIG,DATA}_HOME="$BATS_FILE_TMPDIR/helm"
}

chart_render() { # OPTION...
	"$helm" template lifeboat "$chart" --namespace backups "$@"
}

# Apply a jq filter to each object of this kind on standard input.  Helm converts
# the YAML.
chart_query() { # KIND FILTER
	local converter=$BATS_FILE_TMPDIR/converter

	mkdir -p "$converter/templates"
	echo '{apiVersion: v2, name: converter, version: 1.0.0}' >"$converter/Chart.yaml"
	cat >"$converter/templates/all.yaml" <<-'END'
	{{ range splitList "\n---\n" .Values.text }}
	---
	{{ fromYaml . | toJson }}
	{{ end }}
	END
	"$helm" template "$converter" --set-file text=/dev/stdin | grep '^{' |
		jq -r --arg kind "$1" "select(.kind == \$kind) | $2"
}
