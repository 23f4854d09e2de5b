result: failed
passed: 2
failed: 1
skipped: 0
minutes: 45
ran: 'tests --long TwinNodeTests KubeadmJoinTests'
commit: "06d53363"
