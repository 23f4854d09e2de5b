using Ballast;
using Ballast.Admin;
using Ballast.Commands;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Memory;

var arguments = CommandTree.WithoutAlias(ProgramName.WithComponent(args));
if (arguments is ["kube-apiserver", ..])
    Gen0Budget.RestartWithRange();
JsonMessages.TakeRequest();
return await CommandLine.InvokeAsync(CommandTree.For(arguments), arguments, report: (text, isUnknownFlag) =>
    JsonMessages.TryWrite(CommandMessage.Error, text, isUnknownFlag ? MessageCodes.UnknownFlag : null)
);
