result: passed
passed: 1
failed: 0
skipped: 0
minutes: 4
ran: 'tests --long The_scenarios_of_etcd_pass_with_etcd_on_hosts_of_its_own'
commit: "32f7bba5"
package: 0.13.0-g89d8629d
build: native
sha256: 2b30f672b5d8f59383e0ee85ed0745a102fe5f37e9ea55b4c641932ae4f136fd
