# The versions of the clients and servers that the stages test are pinned on purpose, and so are not listed.
version: 2
updates:
- package-ecosystem: cargo
  directory: /
  schedule: {interval: weekly}
  groups:
    compatible:
      update-types: [minor, patch]
- package-ecosystem: github-actions
  directory: /
  schedule: {interval: monthly}
  groups:
    actions:
      patterns: ["*"]
- package-ecosystem: pip
  directory: /docs/.site
  schedule: {interval: monthly}
