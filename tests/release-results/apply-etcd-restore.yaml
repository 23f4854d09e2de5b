result: failed
passed: 0
failed: 1
skipped: 0
minutes: 9
ran: 'tests --long EtcdHostRestoreTests'
commit: "9996c39c"
package: 0.13.0-g9fb949d2
build: native
sha256: e88b251cb223035cafa62c2da214309c0faccbe9ce24f6a72e4e7d16d52bd01c
