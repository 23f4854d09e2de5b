result: passed
passed: 1
failed: 0
skipped: 0
minutes: 9
ran: 'tests --long The_scenarios_of_the_API_and_the_leaders_pass_and_raise_their_alerts'
commit: "73399d23"
package: 0.13.0-g9fb949d2
build: native
sha256: e88b251cb223035cafa62c2da214309c0faccbe9ce24f6a72e4e7d16d52bd01c
