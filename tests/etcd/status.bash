# shellcheck shell=bash
# Functions for the tests of the daemon's status.

# Record a drill of the newest state in a directory that is a destination.
write_receipt() { # DIRECTORY true|false [REASON]
	jq -n --argjson ok "$2" --arg reason "${3-}" \
		'{drills: [{time: now | floor, latest: true, $ok, $reason}]}' \
		>"$1/receipt.part"
	mv "$1/receipt.part" "$1/.lifeboat-drills.remark"
}
