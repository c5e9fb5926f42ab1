"""Checks the manual: links and anchors, citations from other files, the index, release numbers, and the guides' words."""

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
# Other pages describe only the present release.
RELEASE_PAGES = {ROOT / "docs/operating/upgrades.md", ROOT / "docs/internals/formats.md"}
GUIDES = (
    "start/*.md", "operating/*.md", "concepts/overview.md", "concepts/failover.md", "concepts/voters.md",
    "bots/several-processes.md", "bots/surviving-deploys.md",
)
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


@cache
def release_pattern() -> re.Pattern[str]:
    """Matches the changelog's releases. A short form such as 0.3 counts only where it cannot be a measurement."""
    changelog = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
    series = "|".join(map(re.escape, re.findall(r"(?m)^## (\d+\.\d+)\.", changelog)))
    full = rf"(?<![\d.])(?<!Argus )(?:{series})\.\d+(?!\.?\d)"
    short = rf"\b(?:runs?|release|version|Rollcall|since|before|from)\s+(?:{series})(?!\.?\d|\s+(?:%|(?:m?s|to)\b))"
    return re.compile(f"{full}|{short}", re.IGNORECASE)


def misplaced_releases(page: Path) -> Iterator[str]:
    for release in sorted(set(release_pattern().findall(page.read_text(encoding="utf-8")))):
        yield f'{page.relative_to(ROOT)}: "{release}" names a release. Move it to the upgrade guide or the formats'


def stale_link_texts(page: Path) -> Iterator[str]:
    for text, path in re.findall(r"\[`?([\w/.-]+\.md)`?\]\((?![a-z]+:)([^)#]+)", prose(page)):
        if Path(text).name != Path(path).name:
            yield f'{page.relative_to(ROOT)}: the link "{text}" leads to {path}'


def misplaced_terms(guide: Path) -> Iterator[str]:
    """Flags, commands and output in backticks are exempt, as are anchors and the targets of links."""
    text = re.sub(r"`[^`]*`|\]\([^)]*\)|<a id=[^>]*>", " ", prose(guide))
    for term in sorted({term.lower() for term in REFERENCE_TERMS.findall(text)}):
        yield f'{guide.relative_to(ROOT)}: "{term}" belongs in the reference. Use plain words in a guide'


def main() -> int:
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    files = [ROOT / name for name in subprocess.check_output(listing, cwd=ROOT, text=True).split("\0")]
    errors = [error for file in files if file.is_file() for error in broken_references(file)]

    pages = set(CONTENTS.parent.rglob("*.md"))
    listed = {CONTENTS} | {CONTENTS.parent / target for target in links(prose(CONTENTS))}
    errors += [f"docs/README.md does not list {page.relative_to(ROOT)}" for page in sorted(pages - listed)]
    for page in sorted(pages | {ROOT / "README.md"}):
        errors += stale_link_texts(page)
        if page not in RELEASE_PAGES:
            errors += misplaced_releases(page)
        if any(page.match(pattern) for pattern in GUIDES):
            errors += misplaced_terms(page)

    for error in errors:
        print(error)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
