# Shows the plan of a pull request in the job's summary. Copy this to .github/workflows/, and plan.sh to ci/.
# The label plan-accepted lets an intended loss pass.
name: Kafka plan
"on":
  pull_request:
    types: [opened, reopened, synchronize, labeled, unlabeled]
permissions:
  contents: read
env:
  FLEET: fleet
  OTTLA_URL: https://downloads.example.com/ottla-0.5.0-x86_64-linux.tar.gz    # the version of your operator
jobs:
  plan:
    runs-on: ubuntu-24.04             # has kubectl
    steps:
    - uses: actions/checkout@v5       # the merge commit, whose first parent is the target branch
      with: {fetch-depth: 2, persist-credentials: false}
    - name: Plan
      shell: bash
      env:
        PLAN_ACCEPTED: ${{ contains(github.event.pull_request.labels.*.name, 'plan-accepted') }}
      run: |
        programs=$(mktemp -d)
        curl --fail --silent --show-error --location "$OTTLA_URL" | tar -xz --strip-components=1 -C "$programs"
        PATH="$programs:$PATH" sh ci/plan.sh HEAD^1 "$FLEET" "$GITHUB_STEP_SUMMARY"
