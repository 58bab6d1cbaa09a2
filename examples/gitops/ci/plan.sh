#!/bin/sh
# Plans the change of a fleet between a commit and the working tree, as the jobs beside this script do for a whole repository:
#
#   sh ci/plan.sh origin/main fleet plan.md
#
# With PLAN_ACCEPTED=true, only a change that would be refused fails.
# With PLAN_STRIMZI=true, Strimzi's resources are reviewed even if the fleet has Ottla's too.
set -eu

usage='usage: plan.sh COMMIT FLEET MARKDOWN_FILE'
commit=${1:?$usage}
fleet=${2:?$usage}
markdown=${3:?$usage}

if [ "${PLAN_ACCEPTED:-}" = true ]; then
    set -- --accept-unreviewed
else
    set -- --fail-at irreversible --fail-on PoolRemoved,ClusterRemoved
fi
if [ "${PLAN_STRIMZI:-}" = true ]; then
    set -- "$@" --strimzi
fi

exec ottla plan --from="$commit" --directory="$fleet" --summary="$markdown" "$@"
