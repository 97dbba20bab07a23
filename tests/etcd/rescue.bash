# shellcheck shell=bash disable=SC2154
# Shared functions for the rescue tests. Source it after lib.sh.

# Run a script of oracle/ with the servers of one etcd version.
oracle() { # VERSION SCRIPT ARGUMENT...
	local ports

	mkdir "$BATS_TEST_TMPDIR/$1"
	mapfile -t ports < <(etcd_ports 7)
	python3 -B "$BATS_TEST_DIRNAME/oracle/$2" "${@:3}" \
		"$etcd_root/${BUILD:-build}/lifeboat" "$(etcd_bin "$1")" \
		"$BATS_TEST_TMPDIR/$1" "${ports[@]}" 3>&-
}

# Rescue the recorded files whose names begin with KIND.  No server is started.
frozen() { # KIND [TRIALS]
	python3 -B "$BATS_TEST_DIRNAME/oracle/rescue_frozen.py" \
		"$etcd_root/${BUILD:-build}/lifeboat" "${2:-0}" \
		"$etcd_root/tests/data/rescue/$1"-*.tar.xz
}
