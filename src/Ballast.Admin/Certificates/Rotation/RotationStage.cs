namespace Ballast.Admin.Certificates.Rotation;

/// <summary>The stages of a rotation, in order. No host starts a stage until all hosts have completed the previous one.</summary>
public enum RotationStage
{
    /// <summary>Trust both the old and the new CAs.</summary>
    AcceptBoth,

    /// <summary>Reissue everything from the new CAs.</summary>
    Reissue,

    /// <summary>Trust only the new CAs.</summary>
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

        /// <summary>The title of the step that updates the files.</summary>
        public string Title =>
            stage switch
            {
                RotationStage.AcceptBoth => "Accept both the old and the new CAs",
                RotationStage.Reissue => "Sign everything with the new CAs",
                _ => "Accept the new CAs only",
            };

        /// <summary>The name of the restart step that follows: <c>restart-accepting</c>.</summary>
        public string RestartName => RestartNames[(int)stage];

        /// <summary>The title of the restart step.</summary>
        public string RestartTitle =>
            stage == RotationStage.Reissue ? "Restart components to load the keys" : "Restart components to load the CA";
    }

    /// <summary>Null if no stage has that name.</summary>
    public static RotationStage? Find(string name) => Array.IndexOf(Names, name) is >= 0 and var at ? (RotationStage)at : null;
}
