result: passed
passed: 14
failed: 0
skipped: 0
minutes: 13
ran: 'tests --long HostFailureTests FrozenLeaderTests FrontRestartTests LoadBalancerTests DeadWebhookTests BrokenAdmissionTests'
commit: "676680bc"
