result: passed
passed: 3
failed: 0
skipped: 0
minutes: 8
ran: 'tests --long A_restore_keeps_the_version_of_Kubernetes_and_the_pods_of_a_worker_that_survived A_copy_starts_none_of_the_pods_of_an_original_that_still_answers_until_it_is_released FileRehearsalTests'
commit: "63cab938"
package: 0.13.0-g9fb949d2
build: native
sha256: e88b251cb223035cafa62c2da214309c0faccbe9ce24f6a72e4e7d16d52bd01c
