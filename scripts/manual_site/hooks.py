"""Adapts the manual, which is written to be read in the repository, to MkDocs."""

import os
import re
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"


def on_config(config: Any) -> None:
    """Takes the navigation from the lists of the index, so that the two cannot differ."""
    config.nav = [{"Index": "README.md"}]
    for section in (DOCS / "README.md").read_text(encoding="utf-8").split("\n## ")[1:]:
        pages = re.findall(r"(?m)^- \[([^]]+)\]\(([^)]+)\)", section)
        config.nav.append({section.partition("\n")[0]: [{title: path} for title, path in pages]})


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    """Rewrites the links to source files, which are not part of the site. MkDocs reports those that do not exist."""

    def rewrite(link: re.Match[str]) -> str:
        text, path, anchor = link.groups()
        target = ((DOCS / page.file.src_uri).parent / path).resolve()
        if not target.exists() or (target.is_relative_to(DOCS) and not target.is_relative_to(DOCS / "model")):
            return link[0]
        source = target.relative_to(ROOT)
        if base := os.environ.get("SOURCE_URL"):
            return f"[{text}]({base.rstrip('/')}/{source}{anchor})"
        return f"{text} (`{source}`)"

    return re.sub(r"\[([^][]+)\]\((?![a-z]+:)([^)#\s]+)([^)\s]*)\)", rewrite, markdown)
