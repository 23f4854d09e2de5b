result: passed
passed: 3
failed: 0
skipped: 0
minutes: 13
ran: 'tests --long TwinNodeTests KubeadmJoinTests'
commit: "6845f7d5"
