#!/usr/bin/env bash
# Installs blipmq-server with pip and npm outside the checkout, and runs each README's job and the test
# fixtures with it. Then publishes the npm packages to a registry on the loopback, and installs them with
# npm, pnpm and Yarn. If this user may mount, the machine's Java is hidden from the commands under test.
#
#   verification/scripts/server-packages.sh FOLDER
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
# shellcheck source=verification/scripts/broker.sh
source "$repository/verification/scripts/broker.sh"
# shellcheck source=verification/scripts/manual.sh
source "$repository/verification/scripts/manual.sh"

release=$(realpath "$1")
unset BLIPMQ_LAUNCHER
mkdir "$work"/{app,empty,node,tmp}
# The machine's Node.js may lie in a folder that is hidden with Java.
cp "$(node --print process.execPath)" "$work/node"
cd "$work/app"

hides_java=true
unshare --mount mount --bind "$work/empty" /usr/lib/jvm 2>/dev/null || hides_java=false
$hides_java || echo "server packages: cannot hide this machine's Java" >&2

# use <command>: makes it the blipmq command, in a mount namespace without Java
use() {
  blipmq=$1
  $hides_java || return 0
  blipmq=$work/without-java
  cat >"$blipmq" <<EOF
#!/bin/sh
exec env -u JAVA_HOME HOME="$work/empty" PATH="$work/node:/usr/bin:/bin" unshare --mount sh -c '
  mount --bind "\$HOME" /usr/lib/jvm && mount --bind "\$HOME" /opt && exec "\$0" "\$@"' "$1" "\$@"
EOF
  chmod +x "$blipmq"
}

pip_install() {
  /usr/bin/python3 -m pip install --quiet --no-index --root-user-action=ignore --target "$@"
}

npm_install() {
  npm install --loglevel error --offline --no-audit --no-fund --cache "$work/npm" --prefix "$@"
}

# expect_cache <installed command>: the running broker and a command must accept their start-up caches
expect_cache() {
  grep -q 'daemon-.*\.aot$' "/proc/$broker/maps" || fail "$1 starts the broker without its cache"
  BLIPMQ_JAVA_OPTS=-XX:AOTMode=on "$blipmq" --version >/dev/null || fail "$1 runs commands without their cache"
}

# run_job <installed command> <interpreter> <producer> <the worker's arguments> ...
run_job() {
  use "$1"
  start broker
  [[ $(readlink "/proc/$broker/exe") == */blipmq?server/runtime/bin/java ]] || fail "$1 runs another Java"
  expect_cache "$1"
  BLIPMQ_ADDR=127.0.0.1:$port "$2" "${@:4}" 2>"$work/worker.err" &
  started+=($!)
  expect "$3" "export for customer 7" "$(BLIPMQ_ADDR=127.0.0.1:$port "$2" "$3")"
  kill "${started[-1]}"
  wait "${started[-1]}"
  stop broker
}

export PYTHONPATH=$work/site
pip_install "$PYTHONPATH" --find-links "$release" blipmq blipmq-server
# The first start repairs the times of the jars. It must also work where it cannot, and twice at once.
if $hides_java; then
  unshare --mount sh -c "mount --bind -o ro '$PYTHONPATH' '$PYTHONPATH' && '$PYTHONPATH/bin/blipmq' --version" \
    >/dev/null 2>"$work/read-only.err"
  expect "standard error in a read-only folder" "" "$(<"$work/read-only.err")"
fi
"$PYTHONPATH/bin/blipmq" --version &>"$work/first.out" &
second=$("$PYTHONPATH/bin/blipmq" --version 2>&1)
wait $!
expect "two first starts at once" "$second" "$(<"$work/first.out")"
snippet clients/python/README.md '@exports.worker' >app.py
snippet clients/python/README.md 'from app import' >producer.py
run_job "$PYTHONPATH/bin/blipmq" python3 producer.py -m blipmq worker app

npm_install . "$release"/blipmq-[0-9]*.tgz "$release"/blipmq-server-*-linux-*.tgz
snippet clients/node/README.md 'queue.work(' >worker.mjs
snippet clients/node/README.md 'job.result(' >producer.mjs
# This run also checks the collector that the manual recommends.
BLIPMQ_JAVA_OPTS='-XX:+UseShenandoahGC -XX:ShenandoahGCMode=generational -XX:SoftMaxHeapSize=128m' \
  run_job "$PWD/node_modules/.bin/blipmq" node producer.mjs worker.mjs

# A fixture deletes its folder once its broker has ended, also after a failed start or a killed test.
snippet docs/testing.md 'blipmq_broker' >test_job.py
snippet docs/testing.md 'startBroker' >job.test.mjs
cat >>test_job.py <<'EOF'

def test_reports_a_bad_setting():
    import pytest
    from blipmq.testing import start_broker
    with pytest.raises(RuntimeError, match="nonsense"), start_broker({"BLIPMQ_PORT": "nonsense"}):
        pass
EOF
cat >>job.test.mjs <<'EOF'
test('reports a bad setting', () => assert.rejects(startBroker({ settings: { BLIPMQ_PORT: 'nonsense' } }), /nonsense/));
test('exits without stop()', () => startBroker());
EOF
export TMPDIR=$work/tmp
web-python -m pytest --quiet test_job.py
timeout 180 node job.test.mjs >"$work/node-test.err"
python3 -c $'import os, blipmq.testing\nwith blipmq.testing.start_broker(): os._exit(0)'
deadline=$((SECONDS + 30))
while compgen -G "$TMPDIR/blipmq-*" >/dev/null; do
  ((SECONDS < deadline)) || fail "a fixture left its broker behind"
  sleep 0.1
done

wanted=$("$blipmq" --version)
linux=$(echo "$release"/blipmq-server-*-linux-*.tgz)
PYTHONPATH=$work/portable
pip_install "$PYTHONPATH" "$release"/blipmq_server-*-any.whl
npm_install "$work/portable" "${linux%-linux-*}.tgz"
for portable in "$work"/portable/{bin,node_modules/.bin}/blipmq; do
  expect "$portable --version" "$wanted" "$("$portable" --version)"
  use "$portable"
  ! $hides_java || [[ $("$blipmq" --version 2>&1) == *'requires Java 25'* ]] || fail "$portable does not ask for Java"
done

tools=$repository/verification/installers/node_modules/.bin
registry=127.0.0.1:$(free_port)
cat >"$work/registry.yaml" <<EOF
storage: $work/registry
max_body_size: 500mb
packages: { '**': { access: \$all, publish: \$all } }
EOF
"$tools/verdaccio" --config "$work/registry.yaml" --listen "$registry" &>"$work/registry.err" &
started+=($!)
curl --silent --noproxy '*' --retry 60 --retry-delay 1 --retry-connrefused "http://$registry/-/ping" >/dev/null
printf '%s\n' "registry=http://$registry" "//$registry/:_authToken=none" "cache=$work/npm" loglevel=error \
  audit=false fund=false update-notifier=false >"$work/npmrc"
unset "${!npm_config_@}" "${!NPM_CONFIG_@}" "${!pnpm_config_@}" "${!PNPM_CONFIG_@}" "${!YARN_@}"
export NPM_CONFIG_USERCONFIG=$work/npmrc YARN_NPM_REGISTRY_SERVER=http://$registry YARN_UNSAFE_HTTP_WHITELIST=127.0.0.1 \
  YARN_GLOBAL_FOLDER=$work/yarn YARN_ENABLE_TELEMETRY=0 YARN_ENABLE_IMMUTABLE_INSTALLS=0 YARN_NPM_MINIMAL_AGE_GATE=0
export PNPM_CONFIG_STORE_DIR=$work/pnpm PNPM_CONFIG_CACHE_DIR=$work/pnpm PNPM_CONFIG_UPDATE_NOTIFIER=false
publish=$(snippet distribution/README.md 'npm publish')
platform=${linux%.tgz}
(cd "$release" && bash -e <<<"${publish//linux-x64/linux-${platform##*-linux-}}") >"$work/publish.err"

# install_and_run <folder> <command> <the installer's command line> ...
install_and_run() {
  local command=$2 status=0
  mkdir "$work/$1"
  cd "$work/$1"
  echo '{}' >package.json
  touch yarn.lock
  "${@:3}" &>"$work/install.err" || fail "${*:3} failed"
  printf '#!/bin/sh\nexec %s "$@"\n' "$command" >run
  chmod +x run
  use "$PWD/run"
  start broker
  # Yarn's command is a process that starts the broker.
  [[ $1 == by-yarn* ]] || expect_cache "$command"
  stop broker
  "$blipmq" nonsense &>/dev/null || status=$?
  expect "the exit code of $command nonsense" 2 "$status"
}

install_and_run by-npm node_modules/.bin/blipmq npm install blipmq-server
expect "blipmq-server/bin/blipmq" "$wanted" "$(node_modules/blipmq-server/bin/blipmq --version)"
install_and_run by-pnpm node_modules/.bin/blipmq "$tools/pnpm" add blipmq-server
install_and_run by-yarn "$tools/yarn blipmq" "$tools/yarn" add blipmq-server
YARN_ENABLE_NETWORK=0 install_and_run by-yarn-offline "$tools/yarn blipmq" "$tools/yarn" add "blipmq-server@file:$linux"

# pip starts processes without end on a shallow clone, which the checkout may be, so this is a new repository.
git init --quiet "$work/git"
(cd "$repository" && cp -r --parents clients/python/{pyproject.toml,README.md,src} "$work/git")
git -C "$work/git" add .
git -C "$work/git" -c user.name=test -c user.email=test@example.com commit --quiet --message 'Add the client'
PYTHONPATH=$work/from-git
pip_install "$PYTHONPATH" --no-build-isolation "git+file://$work/git#subdirectory=clients/python"
python3 -c 'from blipmq import Queue'

echo "server packages: passed"
