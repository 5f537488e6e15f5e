apiVersion: v2
name: shop
description: A chart that depends on Rollcall's and sets its values, for .ci/suites/checks/deploy-check
version: 1.0.0
dependencies:
  - { name: rollcall, version: "*", repository: "file://../rollcall" }
