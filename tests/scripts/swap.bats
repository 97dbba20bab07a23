#!/usr/bin/env bats
# `lifeboat-onhost swap` on real data and WAL directories.

setup() {
	bin=$BATS_TEST_DIRNAME/../../${BUILD:-build}
	cd "$BATS_TEST_TMPDIR" || return
	zcat "$BATS_TEST_DIRNAME/../data/etcd/snap-3.5.30.db.gz" >sample.db
}

swap() { "$bin/lifeboat-onhost" swap "$@"; }

# Print the cluster ID of the new directory.
build() { # TOKEN OPTION...
	"$bin/lifeboat" restore data-dir ./sample.db --json \
		--initial-cluster-token "$@" | jq -er .cluster_id
}

@test "the replaced data is identified, and can be rescued" {
	old=$(build old --data-dir data)
	swap begin one data
	build new --data-dir data/lifeboat-restore/one/new
	swap forth one data
	[ "$(swap identify one data | jq -r .clusterId)" = "$old" ]
	"$bin/lifeboat" rescue data/lifeboat-restore/one/old --dry-run
	rm -r data/lifeboat-restore/one/old/member
	[ "$(swap identify one data | jq -r .clusterId)" = 0 ]
}

@test "a rollback keeps the data and a separate WAL until the cleanup" {
	new=lifeboat-restore/one/new kept=lifeboat-restore/one-rolled-back/old
	old=$(build old --data-dir data --wal-dir wal)
	swap begin one data wal
	restored=$(build new --data-dir data/$new --wal-dir wal/$new)
	swap forth one data wal
	[ "$(swap identify one data wal | jq -r .clusterId)" = "$old" ]
	swap back one data wal
	[ "$(swap drop one data wal | uniq)" = one-rolled-back ]

	swap clean one-rolled-back data wal
	[ "$(swap identify one-rolled-back data wal | jq -r .clusterId)" = "$restored" ]
	"$bin/lifeboat" rescue data/$kept wal/$kept --dry-run
	swap clean - data wal
	[ -z "$(find data wal -name lifeboat-restore)" ]
	"$bin/lifeboat" rescue data wal --dry-run
}
