# For GitLab: the same tests as on a developer's machine. A scheduled pipeline, each night, runs the long ones.
default:
  image: python:3.15-trixie
  before_script:
    - apt-get update -qq && apt-get install -y -qq npm maven
test:
  timeout: 1 hour
  rules: [{if: $CI_PIPELINE_SOURCE != "schedule"}]
  parallel: 3
  script:
    - .ci/run --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL"
soak:
  timeout: 6 hours
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule"}]
  parallel: {matrix: [{TESTS: [--soak --shard 1/2, --soak --shard 2/2, EnduranceIT]}]}
  script:
    - .ci/run $TESTS
