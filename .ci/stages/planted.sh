# The faults of .ci/planted.txt.

step "the tests notice every planted fault" .ci/planted
