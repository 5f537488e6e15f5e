# ".ci/gate/lint manual" builds the manual into target/lint/site. The navigation follows docs/README.md.
site_name: Rollcall
site_dir: target/lint/site
strict: true
use_directory_urls: false
theme:
  name: readthedocs
  highlightjs: false # It would be loaded from another host.
extra_css: [site.css]
hooks: [.ci/gate/lint-tools/manual.py]
markdown_extensions:
  - pymdownx.superfences
  - toc: { permalink: true }
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
