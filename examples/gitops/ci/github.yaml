# Shows the plan of a pull request in the job's summary. Copy this to .github/workflows/.
# The label plan-accepted lets all but a refused change pass.
name: Kafka plan
"on":
  pull_request:
    types: [opened, reopened, synchronize, labeled, unlabeled]
permissions:
  contents: read
env:
  OTTLA_URL: https://downloads.example.com/ottla-0.6.0-x86_64-linux.tar.gz    # the version of your operator
jobs:
  plan:
    runs-on: ubuntu-24.04             # has Kustomize and Helm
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
        gate="--fail-at irreversible --fail-on PoolRemoved,ClusterRemoved"
        if [ "$PLAN_ACCEPTED" = true ]; then gate=--accept-unreviewed; fi
        PATH="$programs:$PATH" ottla plan --from HEAD^1 --strimzi --summary "$GITHUB_STEP_SUMMARY" $gate
