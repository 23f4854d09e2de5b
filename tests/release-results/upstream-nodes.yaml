result: failed
passed: 2
failed: 1
skipped: 0
minutes: 9
ran: 'tests --long TwinNodeTests KubeadmJoinTests'
commit: "e74f2612"
