namespace Ballast.Scheduler.Framework;

/// <summary>A place where plugins take part, as configurations name it.</summary>
/// <param name="Name">In <c>profiles[].plugins</c>.</param>
/// <param name="Interface">What a plugin implements there; null if none here does.</param>
internal sealed record ExtensionPoint(string Name, Type? Interface)
{
    public static IReadOnlyList<ExtensionPoint> All { get; } =
    [
        new("preFilter", typeof(IPreFilterPlugin)),
        new("filter", typeof(IFilterPlugin)),
        new("postFilter", typeof(IPostFilterPlugin)),
        new("reserve", typeof(IReservePlugin)),
        new("preScore", typeof(IPreScorePlugin)),
        new("score", typeof(IScorePlugin)),
        new("preBind", typeof(IPreBindPlugin)),
        new("bind", typeof(IBindPlugin)),
        new("postBind", null),
        new("permit", null),
        new("preEnqueue", typeof(IPreEnqueuePlugin)),
        new("queueSort", typeof(IQueueSortPlugin)),
    ];
}
