/**
 * Shared setup for the proof scenarios that call the bot's `Dispatch` directly, bypassing the chat and its inbox queue.
 */
import { openAuditedJobEnds } from '../../src/app/audit.ts'
import { openQuorumCheckedReaders } from '../../src/app/clusters.ts'
import { openJobService, openRuntime } from '../../src/app/runtime.ts'
import { openPlanning } from '../../src/app/worker/planning.ts'
import { createProxmoxWriter } from '../../src/proxmox/client.ts'
import { prepareExamples } from '../commands/fixtures/example-cluster.ts'
import { TestInstallation } from '../fixtures/test-installation.ts'

export const prefix = 'proof'

/** Opens a bot's services for a simulated cluster that has the guests of the command examples. Its clock is stopped. */
export async function openServices(settings: object) {
  const installation = await TestInstallation.start({ speed: 200 })
  const { cluster, endpoints, token, ca } = installation.sim
  const proxmox = createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
  await prepareExamples(cluster, proxmox)
  cluster.clock.setSpeed(0)
  const parts = await installation.settingsOf('bot', prefix, settings)
  const runtime = await openRuntime({ ...parts, name: 'proof' })
  const jobs = openJobService(runtime, openQuorumCheckedReaders(runtime))
  const ends = openAuditedJobEnds(runtime, installation.folder)
  const planning = openPlanning(runtime, {
    ...parts,
    jobs,
    ends,
    writers: { get: () => proxmox },
    lab: true,
  })
  const close = async () => {
    for (const part of [proxmox, ends, planning, jobs, runtime, installation]) await part.close()
  }
  return { installation, runtime, ends, services: planning.services, close }
}
