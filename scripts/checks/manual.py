"""Checks the manual: links and anchors, citations from other files, the table of contents, and the guides' words."""

import re
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CONTENTS = ROOT / "docs/README.md"
# Recordings of earlier releases cite the manual of their time.
RECORDINGS = ROOT / "Tests/Releases"
# An operator should get by with host, node, region, cluster, shard, standby and voter.
REFERENCE_TERMS = re.compile(
    r"\b(?:announcement|beat|coordinator|dark|epoch|fleet|gate|gossip|holder|incarnation|keeper|lapse|leader|lease|lifeline"
    r"|lineage|margin|mesh|pool|sidecar|slot|spare|tombstone|witness)(?:e?[sd])?\b",
    re.IGNORECASE,
)


def prose(page: Path) -> str:
    return re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text(encoding="utf-8"))


def links(text: str) -> list[str]:
    """Returns the relative targets of all links and images."""
    return re.findall(r"\]\((?![a-z]+:)([^)\s]+)\)", re.sub(r"`[^`]*`", "", text))


@cache
def anchors(page: Path) -> set[str]:
    """Returns the anchors that GitHub gives the headings, where repeated ones get a number, and the explicit ones."""
    headings = re.findall(r"(?m)^#+ (.*)", prose(page))
    counts = Counter(re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings)
    explicit = set(re.findall(r'<a id="([^"]+)">', prose(page)))
    return explicit | {f"{name}-{index}" if index else name for name, count in counts.items() for index in range(count)}


def broken_references(file: Path) -> Iterator[str]:
    if file.suffix == ".md":
        base, targets = file.parent, links(prose(file))
    elif RECORDINGS in file.parent.parents:
        return
    else:
        text = file.read_text(encoding="utf-8", errors="replace")
        base, targets = ROOT, re.findall(r"(?<![\w/])docs/[\w/-]+\.md(?:#[\w-]+)?", text)
    for target in targets:
        path, _, anchor = target.partition("#")
        page = base / path if path else file
        if not page.exists():
            yield f"{file.relative_to(ROOT)}: no such file: {target}"
        elif anchor and page.suffix == ".md" and anchor not in anchors(page):
            yield f"{file.relative_to(ROOT)}: no such heading: {target}"


def guides() -> list[Path]:
    [section] = re.findall(r"(?ms)^## Guides$(.*?)^## ", prose(CONTENTS))
    return [CONTENTS.parent / target.partition("#")[0] for target in links(section)]


def misplaced_terms(guide: Path) -> Iterator[str]:
    """Flags, commands and output in backticks are exempt, as are anchors and the targets of links."""
    text = re.sub(r"`[^`]*`|\]\([^)]*\)|<a id=[^>]*>", " ", prose(guide))
    for term in sorted({term.lower() for term in REFERENCE_TERMS.findall(text)}):
        yield f'{guide.relative_to(ROOT)}: "{term}" belongs in the reference. Use plain words in a guide'


def main() -> int:
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    files = [ROOT / name for name in subprocess.check_output(listing, cwd=ROOT, text=True).split("\0")]
    errors = [error for file in files if file.is_file() for error in broken_references(file)]

    contents = prose(CONTENTS)
    pages = sorted(set(CONTENTS.parent.glob("*.md")) - {CONTENTS})
    errors += [f"docs/README.md does not list {page.name}" for page in pages if page.name not in links(contents)]
    errors += [error for guide in guides() if guide.is_file() for error in misplaced_terms(guide)]

    for error in errors:
        print(error)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
