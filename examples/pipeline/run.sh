#!/usr/bin/env bash
# Runs the pipeline on this machine until Ctrl-C. Arguments, such as --free-ports, go to `ottla up`.
# SOURCE_URL replaces the generator, and OPENSEARCH_URL the local OpenSearch node.
set -euo pipefail
cd "$(dirname "$0")"
for program in ottla java mvn; do
  command -v "$program" >/dev/null || { echo "run.sh: $program is not on the PATH; install it" >&2; exit 1; }
done
mkdir -p data/logs
exec 9>data/lock
flock --nonblock 9 || { echo "run.sh: the pipeline already runs in $PWD; stop that one first" >&2; exit 1; }
names=() pids=()

# Whether a part still runs. The shell's jobs tell, because the pid of a part that has exited may have been reused.
is_running() {
  local pid
  for pid in $(jobs -pr); do
    [[ $pid == "$1" ]] && return 0
  done
  return 1
}

stop() {
  trap '' INT TERM HUP
  for ((index = ${#pids[@]} - 1; index >= 0; index--)); do
    is_running "${pids[index]}" || continue
    kill "${pids[index]}" 2>/dev/null || true
    wait "${pids[index]}" || true
  done
}
trap stop EXIT
trap 'exit 0' INT TERM HUP

# Starts a part under a name, with its output in data/logs.
start() {
  : >"data/logs/$1.log"
  "${@:2}" >>"data/logs/$1.log" 2>&1 &
  names+=("$1") pids+=($!)
}

# Waits a moment, and fails if a part has exited.
check() {
  sleep 0.2
  for index in "${!pids[@]}"; do
    is_running "${pids[index]}" && continue
    tail -n 20 "data/logs/${names[index]}.log" >&2
    echo "run.sh: ${names[index]} has exited; see $PWD/data/logs/${names[index]}.log" >&2
    exit 1
  done
}

# Waits for the first line of a part's log that a sed script prints, and puts that into `found`.
await() {
  until found=$(sed -n "$2" "data/logs/$1.log" | head -n 1) && [[ $found ]]; do check; done
}

echo "Building; the first time downloads about 200 MB."
mvn -q -B compile
java=(java -Xmx256m -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -cp 'target/classes:target/lib/*')

{ cat local.yaml; echo ---; cat kubernetes/topics.yaml; } >data/manifest.yaml
start ottla ottla up -f data/manifest.yaml --data-dir data/kafka "$@"
await ottla 's/^  listener internal  *//p'
export KAFKA_BOOTSTRAP=$found KAFKA_PROPERTIES=
await ottla 's/^console  *//p'
console=$found/#/wiki

if [[ -z ${OPENSEARCH_URL:-} ]]; then
  mvn -q -B -f opensearch/pom.xml dependency:copy-dependencies
  start opensearch java -Xmx512m -cp 'opensearch/target/dependency/*' opensearch/LocalNode.java data/opensearch 9200-9299
  await opensearch '/^http:/p'
  export OPENSEARCH_URL=$found
fi
if [[ -z ${SOURCE_URL:-} ]]; then
  start generator "${java[@]}" pipeline.Generator
  await generator '/^http:/p'
  export SOURCE_URL=$found
fi
start ingest "${java[@]}" pipeline.Ingest
start count "${java[@]}" pipeline.Count
start index "${java[@]}" pipeline.Index

cat <<END
The pipeline is running; its first results take about 20 seconds. Ctrl-C stops it.
  events        $console/topics/wiki.changes?from=live
  counts        $console/topics/wiki.edits-by-site?from=live
  lag           $console/groups
  dead letters  $console/topics/wiki.dead-letters
  documents     $OPENSEARCH_URL/wiki/_search?q=title:otter&pretty
  brokers       $KAFKA_BOOTSTRAP
  logs          $PWD/data/logs
END
while true; do check; done
