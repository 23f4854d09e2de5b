result: passed
passed: 1
failed: 0
skipped: 0
minutes: 5
ran: 'tests --long The_scenarios_of_etcd_pass_with_etcd_on_hosts_of_its_own'
commit: "0f2ddb7d"
package: 0.13.0-g38f75f85
build: native
sha256: c5a9f98dc28a46440bb68d2b1da3dccd0238b7600fc5435a2c1a0ae25b92ab56
