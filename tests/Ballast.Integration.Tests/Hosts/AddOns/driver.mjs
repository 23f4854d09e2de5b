// The node plugin of a CSI driver whose disks are in memory, and its registrar. It shares no code with the kubelet.
import { execFileSync } from 'node:child_process';
import { createServer } from 'node:http2';
import { buffer } from 'node:stream/consumers';

const run = (program, ...words) => void execFileSync(program, words);
const field = (number, value) => [(number << 3) | 2, value.length, ...Buffer.from(value)];
const capability = type => field(1, field(1, [8, type]));

// Requests are indexed by the field numbers of the CSI specification.
const calls = {
  GetInfo: () => ['CSIPlugin', 'disks.test', '/var/lib/kubelet/plugins/disks/csi.sock', '1.0.0'].flatMap((text, i) => field(i + 1, text)),
  NotifyRegistrationStatus: () => [],
  NodeGetInfo: () => [...field(1, 'instance-1'), ...field(3, field(1, [...field(1, 'disks.test/rack'), ...field(2, 'a')]))],
  NodeGetCapabilities: () => [...capability(1), ...capability(3)],
  NodeStageVolume: r => run('mount', '-t', 'tmpfs', '-o', 'size=1m', `${r[1]}`, `${r[3]}`),
  NodePublishVolume: r => run('mkdir', `${r[4]}`) ?? run('mount', '--bind', `${r[3]}`, `${r[4]}`),
  NodeExpandVolume: r => run('mount', '-o', `remount,size=${decode(r[3])[1]}`, `${r[4]}`),
  NodeUnpublishVolume: r => run('umount', `${r[2]}`) ?? run('rmdir', `${r[2]}`),
  NodeUnstageVolume: r => run('umount', `${r[2]}`),
};

function decode(bytes) {
  const fields = {};
  let at = 0;
  const varint = (byte = bytes[at++]) => (byte < 128 ? byte : byte - 128 + 128 * varint());
  while (at < bytes.length) {
    const [tag, value] = [varint(), varint()];
    fields[tag >> 3] = tag & 2 ? bytes.subarray(at, (at += value)) : value;
  }
  return fields;
}

for (const socket of ['/csi/csi.sock', '/registration/disks.test-reg.sock']) {
  createServer(async (request, response) => {
    const name = request.url.split('/').at(-1);
    const answer = calls[name](decode((await buffer(request)).subarray(5))) ?? [];
    console.log(name);
    response.setHeader('content-type', 'application/grpc');
    response.addTrailers({ 'grpc-status': '0' });
    response.end(Buffer.from([0, 0, 0, 0, answer.length, ...answer]));
  }).listen(socket);
}
