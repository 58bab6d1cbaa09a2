# Links the plan from a merge request. Add this to .gitlab-ci.yml, and copy plan.sh to ci/.
# The label plan-accepted lets an intended loss pass in the next pipeline.
kafka-plan:
  image: alpine:3.22
  rules:
  - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  variables:
    FLEET: fleet
    OTTLA_URL: https://downloads.example.com/ottla-0.5.0-x86_64-linux.tar.gz    # the version of your operator
    GIT_DEPTH: "0"
  before_script:
  - apk add --no-cache curl git kubectl
  script:
  - |
    programs=$(mktemp -d)
    curl --fail --silent --show-error --location "$OTTLA_URL" | tar -xz --strip-components=1 -C "$programs"
    case ",${CI_MERGE_REQUEST_LABELS:-}," in *,plan-accepted,*) export PLAN_ACCEPTED=true ;; esac
    # Only a merged results pipeline has the first variable.
    base=${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}
    PATH="$programs:$PATH" sh ci/plan.sh "$base" "$FLEET" plan.md
  artifacts:
    when: always
    expose_as: Kafka plan
    paths: [plan.md]
