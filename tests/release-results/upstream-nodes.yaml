result: failed
passed: 2
failed: 1
skipped: 0
minutes: 11
ran: 'tests --long TwinNodeTests KubeadmJoinTests'
commit: "d289544c"
package: 0.13.0-gb5bb8dca
build: native
sha256: d265dbe91dfe024fc0d1980961b419a20206598fd7e6ce585a983569820d7bf5
