# Links the plan from a merge request. Add this to .gitlab-ci.yml.
# The label plan-accepted lets all but a refused change pass in the next pipeline.
kafka-plan:
  image: alpine:3.22
  rules:
  - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  variables:
    OTTLA_URL: https://downloads.example.com/ottla-0.6.0-x86_64-linux.tar.gz    # the version of your operator
    GIT_DEPTH: "0"
  before_script:
  - apk add --no-cache curl git helm kubectl
  script:
  - |
    programs=$(mktemp -d)
    curl --fail --silent --show-error --location "$OTTLA_URL" | tar -xz --strip-components=1 -C "$programs"
    gate="--fail-at irreversible --fail-on PoolRemoved,ClusterRemoved"
    case ",${CI_MERGE_REQUEST_LABELS:-}," in *,plan-accepted,*) gate=--accept-unreviewed ;; esac
    # Only a merged results pipeline has the first variable.
    base=${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}
    PATH="$programs:$PATH" ottla plan --from "$base" --strimzi --summary plan.md $gate
  artifacts:
    when: always
    expose_as: Kafka plan
    paths: [plan.md]
