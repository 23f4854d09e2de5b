result: passed
passed: 1
failed: 0
skipped: 0
minutes: 22
ran: 'tests --long An_older_release_is_upgraded_and_named_after_a_rollback'
commit: "0e3f246e"
package: 0.13.0-g9fb949d2
build: native
sha256: e88b251cb223035cafa62c2da214309c0faccbe9ce24f6a72e4e7d16d52bd01c
