using Ballast.ApiMachinery.Protobuf;
using Ballast.ApiServer.Handlers;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;

namespace Ballast.ApiServer.Server;

/// <summary>The form in which objects are written to etcd.</summary>
/// <param name="Protobuf">Whether built-in kinds are written as protobuf instead of JSON.</param>
/// <param name="EncryptionConfig">The path of an EncryptionConfiguration; empty for none.</param>
/// <param name="ReloadEncryptionConfig">Whether changes of that file take effect without a restart.</param>
public sealed record StorageOptions(bool Protobuf = false, string EncryptionConfig = "", bool ReloadEncryptionConfig = false);

internal sealed class StorageFlags(FlagSet flags)
{
    private readonly Flag<string> _mediaType = flags.String(
        "storage-media-type",
        MediaTypes.Json,
        $"The media type in which built-in kinds are stored: {MediaTypes.Json} or {ProtobufObject.MediaType}. Both are always read."
    );
    private readonly Flag<string> _encryptionConfig = flags.String(
        "encryption-provider-config",
        "",
        "The file containing configuration for encryption providers to be used for storing secrets in etcd."
    );
    private readonly Flag<bool> _reload = flags.Bool(
        "encryption-provider-config-automatic-reload",
        false,
        "Reload the file of --encryption-provider-config when it changes."
    );

    /// <exception cref="UsageException">Names the flag and what is wrong with it.</exception>
    public StorageOptions ToOptions()
    {
        if (_mediaType.Value is not (MediaTypes.Json or ProtobufObject.MediaType))
            throw new UsageException(
                $"--storage-media-type \"{_mediaType.Value}\" must be {MediaTypes.Json} or {ProtobufObject.MediaType}"
            );
        if (_reload.Value && _encryptionConfig.Value.Length == 0)
            throw new UsageException("--encryption-provider-config-automatic-reload must be set with --encryption-provider-config");
        return new(_mediaType.Value == ProtobufObject.MediaType, _encryptionConfig.Value, _reload.Value);
    }
}
