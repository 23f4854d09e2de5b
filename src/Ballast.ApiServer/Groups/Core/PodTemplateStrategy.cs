using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

internal sealed class PodTemplateStrategy : ResourceStrategy
{
    public PodTemplateStrategy() => ReturnsDeletedObject = true;

    public override void Default(JsonObject document) => PodSpecDefaults.ApplyToTemplate(document.Object("template"));

    protected override IEnumerable<string> Warn(Field document) => PodWarnings.Of(document["template"]);

    protected override void Check(Field document) => PodSpecValidation.CheckTemplate(document["template"]);
}
