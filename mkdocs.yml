# The manual as a site: scripts/site. The navigation comes from docs/README.md.
site_name: Rollcall
site_dir: .build/site
strict: true
use_directory_urls: false
exclude_docs: /model/
hooks: [scripts/manual_site/hooks.py]
plugins: [search]
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
theme:
  name: material
  font: false
  features: [content.code.copy, search.highlight]
markdown_extensions:
  - toc:
      permalink: true
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format
