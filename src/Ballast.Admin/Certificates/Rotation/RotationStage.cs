namespace Ballast.Admin.Certificates.Rotation;

/// <summary>
/// What every host of a cluster does when its CAs are replaced, in this order. No host begins one before all have done the one before.
/// </summary>
public enum RotationStage
{
    /// <summary>Accept what the old CAs and the new ones sign.</summary>
    AcceptBoth,

    /// <summary>Have everything signed by the new ones.</summary>
    Reissue,

    /// <summary>Accept the new ones only.</summary>
    DropOld,
}

/// <summary>The stages' names and titles.</summary>
public static class RotationStages
{
    private static readonly string[] Names = ["accept-both", "reissue", "drop-old"];
    private static readonly string[] RestartNames = ["restart-accepting", "restart-reissued", "restart-dropped"];

    extension(RotationStage stage)
    {
        /// <summary><c>accept-both</c>.</summary>
        public string Name => Names[(int)stage];

        /// <summary>Changing the files, as a short sentence.</summary>
        public string Title =>
            stage switch
            {
                RotationStage.AcceptBoth => "Accept both the old and the new CAs",
                RotationStage.Reissue => "Sign everything with the new CAs",
                _ => "Accept the new CAs only",
            };

        /// <summary>What comes after that: <c>restart-accepting</c>.</summary>
        public string RestartName => RestartNames[(int)stage];

        /// <summary>As above, as a short sentence.</summary>
        public string RestartTitle =>
            stage == RotationStage.Reissue ? "Restart components to load the keys" : "Restart components to load the CA";
    }

    /// <summary>Null if no stage has that name.</summary>
    public static RotationStage? Find(string name) => Array.IndexOf(Names, name) is >= 0 and var at ? (RotationStage)at : null;
}
