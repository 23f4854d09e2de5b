result: failed
passed: 2
failed: 1
skipped: 0
minutes: 17
ran: 'tests --long TwinNodeTests KubeadmJoinTests'
commit: "e534e2c6"
