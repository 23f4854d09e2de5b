result: passed
passed: 3
failed: 0
skipped: 0
minutes: 10
ran: 'tests --long TwinNodeTests KubeadmJoinTests'
commit: "f0275055"
