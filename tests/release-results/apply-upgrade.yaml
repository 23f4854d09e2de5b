result: passed
passed: 1
failed: 0
skipped: 0
minutes: 17
ran: 'tests --long The_last_release_is_upgraded_under_load_and_one_host_is_rolled_back'
commit: "377d4801"
package: 0.13.0-g9fb949d2
build: native
sha256: e88b251cb223035cafa62c2da214309c0faccbe9ce24f6a72e4e7d16d52bd01c
