result: passed
passed: 3
failed: 0
skipped: 0
minutes: 6
ran: 'tests --long EncryptedClusterTests EncryptedMachinesTests'
commit: "21c66eb6"
package: 0.13.0-g9fb949d2
build: native
sha256: e88b251cb223035cafa62c2da214309c0faccbe9ce24f6a72e4e7d16d52bd01c
