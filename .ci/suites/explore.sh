# The simulators and the other random tests with a new seed.
# shellcheck shell=bash
seed=${SEED:-$(date +%s)}
repeat="SEED=$seed $repeat"
echo "SEED=$seed"

build
step units unit_tests random-units -Pfull -Dsim.minutes=5 "-Dtest.seed=$seed"
step processes process_tests random-processes "-Dtest.seed=$seed"
