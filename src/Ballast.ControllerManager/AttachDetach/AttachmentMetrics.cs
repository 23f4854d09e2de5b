using System.Collections.Concurrent;
using k8s.Models;
using Prometheus;

namespace Ballast.ControllerManager.AttachDetach;

/// <summary>Measures how long drivers take to attach and detach, from the changes of VolumeAttachments.</summary>
internal sealed class AttachmentMetrics(ControllerContext context)
{
    private readonly ConcurrentDictionary<string, long> _askedAt = []; // by uid
    private readonly Histogram _seconds = context.Metrics.Histogram(
        "storage_operation_duration_seconds",
        "Duration of attachments and detachments.",
        [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 15, 25, 50, 120, 300, 600],
        "volume_plugin",
        "operation_name",
        "status",
        "migrated"
    );

    public void Added(V1VolumeAttachment attachment)
    {
        if (attachment.Status?.Attached != true || attachment.DeletionTimestamp() is not null)
            _askedAt[attachment.Uid()] = context.Time.GetTimestamp();
    }

    public void Changed(V1VolumeAttachment old, V1VolumeAttachment now)
    {
        if (old.DeletionTimestamp() is null && now.DeletionTimestamp() is not null)
            Added(now);
        else if (old.Status?.Attached != true && now.Status?.Attached == true)
            End(now, "success");
        else if (ErrorOf(now) is { } error && error != ErrorOf(old))
        {
            End(now, "fail-unknown");
            Added(now); // the driver tries again
        }
    }

    public void Deleted(V1VolumeAttachment attachment)
    {
        if (attachment.DeletionTimestamp() is not null)
            End(attachment, "success");
        else if (attachment.Status?.Attached != true)
            End(attachment, "fail-unknown");
        else
        {
            // A driver that has nothing to attach puts no finalizer on the attachment, which is then gone at once.
            _askedAt.TryRemove(attachment.Uid(), out _);
            Observe(attachment, "volume_detach", "success", TimeSpan.Zero);
        }
    }

    private static V1VolumeError? ErrorOf(V1VolumeAttachment attachment) =>
        attachment.Status?.DetachError ?? attachment.Status?.AttachError;

    private void End(V1VolumeAttachment attachment, string status)
    {
        if (!_askedAt.TryRemove(attachment.Uid(), out var asked))
            return;
        var operation = attachment.DeletionTimestamp() is null ? "volume_attach" : "volume_detach";
        Observe(attachment, operation, status, context.Time.GetElapsedTime(asked));
    }

    private void Observe(V1VolumeAttachment attachment, string operation, string status, TimeSpan took) =>
        _seconds.WithLabels($"kubernetes.io/csi:{attachment.Spec.Attacher}", operation, status, "false").Observe(took.TotalSeconds);
}
