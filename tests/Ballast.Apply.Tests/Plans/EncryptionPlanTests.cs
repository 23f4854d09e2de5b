using Ballast.Apply.Facts;

namespace Ballast.Apply.Tests.Plans;

public sealed class EncryptionPlanTests
{
    private static Survey Wanted => Scene.Running("cp1 cp2 cp3 w1") with { EncryptSecrets = true };

    private static Survey Encrypted => Wanted.WithCluster(cluster => cluster with { AreSecretsEncrypted = true });

    [Fact]
    public void It_is_turned_on_once_and_after_the_upgrades()
    {
        Assert.Matches("UpgradeControlPlane cp1.*EncryptSecrets", Wanted.Outdated("cp1").Steps);
        Assert.Empty(Encrypted.Plan.Steps);
    }

    [Fact]
    public void A_control_plane_that_is_off_is_named_and_a_worker_does_not_matter()
    {
        Assert.Contains("Secrets get no new key while cp2 is away", Wanted.Dead("cp2").Plan.Skipped);
        Assert.Matches("EncryptSecrets", Wanted.Dead("w1").Steps);
    }

    [Fact]
    public void It_is_not_turned_off() =>
        Assert.Contains(
            "Secrets stay encrypted: encryptSecrets cannot be turned off",
            (Encrypted with { EncryptSecrets = false }).Plan.Warnings
        );
}
