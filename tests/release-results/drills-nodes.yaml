result: passed
passed: 1
failed: 0
skipped: 0
minutes: 15
ran: 'tests --long The_scenarios_of_nodes_and_applications_pass_and_raise_their_alerts'
commit: "45d622d9"
package: 0.13.0-g9fb949d2
build: native
sha256: e88b251cb223035cafa62c2da214309c0faccbe9ce24f6a72e4e7d16d52bd01c
