# Pull requests for new versions. Security updates come at once and alone; the others once a week, together.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule: {interval: weekly}
    groups:
      libraries: {patterns: ["*"], update-types: [minor, patch]}
    ignore:
      # pom.xml says why these stay.
      - {dependency-name: "net.jqwik:jqwik"}
      - {dependency-name: "org.junit:junit-bom", versions: ["[6,)"]}
      - {dependency-name: "org.webjars.npm:preact", versions: ["[10.26.5,10.28.2)"]}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
