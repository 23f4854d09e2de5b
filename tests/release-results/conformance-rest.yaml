result: failed
passed: 95
failed: 1
skipped: 0
minutes: 5
ran: 'conformance --skip \[sig-(api-machinery|apps|scheduling|node|storage)\]'
commit: "41103485"
package: 0.13.0-g9fb949d2
build: native
sha256: dd46879e0a4ce13b75302e42d7e78c9f1c07723d493b7552af10f0016926f4f7
