result: failed
passed: 2
failed: 1
skipped: 0
minutes: 8
ran: 'tests --long A_restore_keeps_the_version_of_Kubernetes_and_the_pods_of_a_worker_that_survived A_copy_starts_none_of_the_pods_of_an_original_that_still_answers_until_it_is_released FileRehearsalTests'
commit: "fb69c93f"
package: 0.13.0-ge1694f7e
build: native
sha256: 9209d439f6b9976a1a6c2a9385a25e7923a33e6f3b2e09d3fe331ab2759a472c
