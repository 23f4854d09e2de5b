result: passed
passed: 14
failed: 0
skipped: 0
minutes: 8
ran: 'tests --long ApplicationFailoverTests InClusterClientTests IngressTests MachineTests'
commit: "21c66eb6"
package: 0.13.0-g9fb949d2
build: native
sha256: e88b251cb223035cafa62c2da214309c0faccbe9ce24f6a72e4e7d16d52bd01c
