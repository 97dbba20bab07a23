"""Compare the hand-written reference pages with the C source.

Usage, from the repository root: check_docs.py messages|json|events|links
Prints each mismatch, and exits with 1 if there is one.

`check_docs.py commands` prints the commands that the source quotes in messages.
"""
import fnmatch
import pathlib
import re
import sys

SOURCE_DIRS = ("agent", "lib", "lifeboat", "provision", "restore", "snapshotd")
STRING = r'"(?:\\.|[^"\\\n])*"'

# The section of json.md that describes the output of each source file.
JSON_SECTIONS = {
    "lifeboat/profiles.c": "profile list",
    "lib/backup/query/selector.c": "ls, diff and log",
    "lib/backup/rescue/*.c": "rescue",
    "lib/cluster/config/diag.c": "cluster check",
    "lib/cluster/hosts/reporter.c": "Progress events",
    "provision/cmd/cert*.c": "cert list and cert create",
    "provision/cmd/check.c": "cluster check",
    "provision/cmd/plan*.c": "cluster plan",
    "provision/cmd/remove.c": "cluster remove",
    "provision/cmd/snapshot.c": "snapshot list",
    "lib/cluster/backups/snapshots_report.c": "snapshot save",
    "provision/cmd/status*.c": "cluster status",
    "restore/cmd/data_dir_report.c": "restore data-dir",
    "restore/cmd/diff.c": "ls, diff and log",
    "restore/cmd/export*.c": "snapshot export",
    "restore/cmd/ls.c": "ls, diff and log",
    "restore/cmd/rescue.c": "rescue",
    "restore/cmd/info.c": "snapshot info",
    "restore/doctor/*.c": "doctor",
    "restore/history/*.c": "ls, diff and log",
    "restore/keys/*.c": "undelete and revert of etcd keys",
    "restore/deletions/accident_list.c": "undelete --list",
    "restore/member/member_start_hint.c": "Progress events",
    "restore/member/*.c": "member list",
    "restore/revert/*.c": "revert",
    "snapshotd/install/install_summary.c": "Progress events",
    "snapshotd/cmd/check.c": "daemon check",
    "snapshotd/cmd/key.c": "key create",
    "snapshotd/cmd/delete.c": "snapshot delete",
    "lib/backup/catalog/catalog_node.c": "snapshot list",
    "snapshotd/cmd/list.c": "snapshot list",
    "snapshotd/cmd/prune.c": "snapshot prune",
    "snapshotd/cmd/status*.c": "status",
    "snapshotd/monitor/status_json.c": "status",
    "*/cmd/compare.c": "snapshot extract, fetch, pin, unpin and compare",
    "*/cmd/extract.c": "snapshot extract, fetch, pin, unpin and compare",
    "*/cmd/fetch.c": "snapshot extract, fetch, pin, unpin and compare",
    "*/cmd/pin.c": "snapshot extract, fetch, pin, unpin and compare",
    "*/cmd/drill.c": "snapshot drill",
    "*/cmd/verify.c": "snapshot verify",
}

# Files that write the stored formats, which formats.md describes.
JSON_STORED = (
    "lib/backup/archive/manifest_print.c",
    "lib/backup/archive/timeline.c",
    "lib/backup/catalog/sidecar.c",
    "lib/backup/verify/drill_receipts.c",
    "snapshotd/repository/timeline_state.c",
)

# Files that write JSON for Docker, Kubernetes or Lifeboat's own use.
JSON_INTERNAL = (
    "agent/*",
    "lib/cluster/hosts/image_store_docker.c",
    "lib/cluster/hosts/service_pod.c",
    "lib/cluster/hosts/service_spec.c",
    "lib/backup/changelog/recovery_points.c",
    "lib/cluster/backups/host_listing.c",
    "lib/cluster/certs/pki.c",
    "lib/cluster/certs/state*.c",
    "lib/cluster/config/yaml_json.c",
    "lib/cluster/docker/*",
    "lib/cluster/kube/*",
    "lib/cluster/migrate/postcheck.c",
    "lib/cluster/plan/*",
    "lib/cluster/rebuild/*",
    "lib/cluster/unmanaged/unmanaged_hosts.c",
    "lib/cluster/rollout/apply_set.c",
    "lib/cluster/rollout/kubeadm_objects.c",
    "lib/db/objects/*",
    "lib/util/cli/cli_json.c",
    "lib/util/formats/jsonout.c",
    "provision/cmd/adopt*.c",
    "restore/apply/*",
    "snapshotd/daemon/task_drill.c",
    "restore/doctor/diagnosis_ssh.c",
)


def sources():
    """Yield each C file's path and text, without comments and with adjacent
    string literals joined."""
    for directory in SOURCE_DIRS:
        for path in sorted(pathlib.Path(directory).rglob("*.c")):
            text = re.sub(rf"({STRING}|'(?:\\.|[^'\\])')|/\*.*?\*/",
                          lambda m: m[1] or " ", path.read_text(), flags=re.S)
            yield str(path), re.sub(r'(?<!\\)"\s+"', "", text)


def calls(text):
    """Yield the name and the arguments of each function call."""
    for start in re.finditer(r"\b(\w+)\(", text):
        args, depth, at = [], 0, start.end()
        for token in re.compile(rf"{STRING}|'.'|[(),]").finditer(text, at):
            if token[0] == "(":
                depth += 1
            elif token[0] == ")" and depth > 0:
                depth -= 1
            elif token[0] in (",", ")") and depth == 0:
                args.append(text[at:token.start()].strip())
                at = token.end()
                if token[0] == ")":
                    break
        yield start[1], args


def names(expression):
    """Return the string literals in an expression that are single words."""
    return re.findall(r'"([a-z][\w-]*)"', expression)


def code_words(markdown):
    return set(re.findall(r"[\w-]+", " ".join(re.findall(r"`[^`\n]+`", markdown))))


def table_rows(markdown):
    """Yield the quoted terms in the first column of each row, and the row."""
    for row in re.findall(r"^\| `.*", markdown, re.M):
        yield re.findall(r"`([^`]+)`", row.split(" | ")[0]), row


def read_page(name):
    return pathlib.Path("docs", name).read_text()


def matches(path, patterns):
    return [p for p in patterns if fnmatch.fnmatch(path, p)]


def check_messages():
    code = "\n".join(text for _, text in sources())
    rows = list(table_rows(read_page("troubleshooting.md")))
    if len(rows) < 30:
        yield "troubleshooting.md: too few messages were found"
    for messages, _ in rows:
        for message in messages:
            if not re.search(".*".join(map(re.escape, message.split("..."))), code):
                yield f"troubleshooting.md: not in the source: {message}"


def json_keys(text):
    """Yield the keys given to jsonout, or to a helper that takes the writer."""
    for function, args in calls(text):
        if function.startswith("jsonout_"):
            yield from names("".join(args[1:2]))
        elif "o" in args or "&o" in args:
            yield from names(next((a for a in args if a.startswith('"')), ""))


def check_json():
    parts = re.split(r"^## (.*)\n", read_page("reference/json.md"), flags=re.M)
    sections = dict(zip(parts[1::2], parts[2::2]))
    checked = 0
    for path, text in sources():
        if "jsonout_" not in text or matches(path, JSON_INTERNAL):
            continue
        patterns = matches(path, JSON_SECTIONS)
        if path in JSON_STORED:
            where, page = "formats.md", read_page("reference/formats.md")
        elif patterns:
            headings = JSON_SECTIONS[patterns[0]]
            where = f"json.md, '{headings}'"
            page = "".join(sections[h] for h in headings.split("|"))
        else:
            yield f"{path} writes JSON; add it to a list in {sys.argv[0]}"
            continue
        keys = set(json_keys(text))
        checked += len(keys)
        for key in sorted(keys - code_words(page)):
            yield f"{path}: the field '{key}' is missing from {where}"
    if checked < 300:
        yield f"only {checked} JSON fields were found in the source"


def log_events(text):
    """Yield each event with the fields that are named in the same call."""
    position = {"log_say": 1, "log_event": 1, "task_log_error": 2, "task_restart": 2}
    for function, args in calls(text):
        if function in position:
            fields = re.findall(r'LOG_[A-Z0-9]+\("(\w+)"', " ".join(args))
            for event in names(args[position[function]]):
                yield event, set(fields)


def check_events():
    common, events = read_page("reference/log-events.md").split("## Daemon\n")
    documented = {terms[0]: code_words(row) for terms, row in table_rows(events)}
    found = set()
    for path, text in sources():
        for event, fields in log_events(text):
            found.add(event)
            if event not in documented:
                yield f"{path}: the event '{event}' is missing from log-events.md"
                continue
            for field in sorted(fields - documented[event] - code_words(common)):
                yield f"log-events.md: '{event}' lacks the field '{field}'"
    for event in sorted(documented.keys() - found):
        yield f"log-events.md: the event '{event}' is not in the source"


def anchors(page):
    prose = re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text())
    return {re.sub(r"[^a-z0-9_-]", "", heading.lower().replace(" ", "-"))
            for heading in re.findall(r"(?m)^#+ (.*)", prose)}


def check_links():
    top = pathlib.Path()
    for page in sorted([*top.glob("*.md"), *top.glob("docs/**/*.md")]):
        for link in re.findall(r"\]\(([^):\n]+)\)", page.read_text()):
            name, _, anchor = link.partition("#")
            target = page.parent / name if name else page
            if not target.exists() or anchor and anchor not in anchors(target):
                yield f"{page}: broken link to {link}"


def quoted_commands():
    """Yield the commands that messages quote, with a number for each conversion."""
    for _, text in sources():
        for literal in re.findall(STRING, text):
            for command in re.findall(r"'(lifeboat [^']+)'", literal):
                yield re.sub(r'%[-.*0-9]*[a-z]+', "1", command)


def main():
    if sys.argv[1] == "commands":
        print(*sorted(set(quoted_commands())), sep="\n")
        return 0
    checks = {"messages": check_messages, "json": check_json, "events": check_events,
              "links": check_links}
    problems = list(checks[sys.argv[1]]())
    for problem in problems:
        print(problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
