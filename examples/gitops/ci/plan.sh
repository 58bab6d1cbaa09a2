#!/bin/sh
# Plans the change of a fleet between a commit and the working tree. Run it at the top of the repository:
#
#   sh ci/plan.sh origin/main fleet plan.md
#
# Each subdirectory of the fleet that has a kustomization is an environment, except `base`.
# With PLAN_ACCEPTED=true, only a change that would be refused fails.
set -eu

usage='usage: plan.sh COMMIT FLEET MARKDOWN_FILE'
commit=${1:?$usage}
fleet=${2:?$usage}
markdown=${3:?$usage}

fail_on=data-loss,access,irreversible,PoolRemoved,ClusterRemoved
if [ "${PLAN_ACCEPTED:-}" = true ]; then
    fail_on=refused
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Renders each environment of the fleet $1 to a file in the directory $2.
render() {
    mkdir "$2"
    for kustomization in "$1"/*/kustomization.y*ml "$1"/*/Kustomization; do
        directory=$(dirname "$kustomization")
        environment=$(basename "$directory")
        if [ -f "$kustomization" ] && [ "$environment" != base ]; then
            kubectl kustomize "$directory" >"$2/$environment.yaml"
        fi
    done
}

GIT_INDEX_FILE="$work/index" git read-tree "$commit"
GIT_INDEX_FILE="$work/index" git checkout-index --all --prefix="$work/checkout/"
fleet_in_repository=$(git -C "$fleet" rev-parse --show-prefix)
render "$work/checkout/$fleet_in_repository" "$work/old"
render "$fleet" "$work/new"

# The second plan repeats the notes and errors of the first, and decides the exit code.
(cd "$work" && ottla plan --from old -f new --prune -o markdown) >"$markdown" 2>/dev/null || true
(cd "$work" && ottla plan --from old -f new --prune --fail-on "$fail_on")
