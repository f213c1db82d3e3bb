/**
 * Finds out why guests have died or frozen.
 *
 * - For a guest that died, we search its node's system log. We also read whether it is set to start at boot (`onboot`),
 *   which decides whether anyone is paged.
 * - For a guest whose network probe fails, we only need `onboot`.
 * - For a VM that QEMU has frozen after an I/O error, we check the storages of its disks.
 *
 * A diagnosis only reads, so it is safe to repeat. Anything that can't be read in time results in a cause such as
 * `log-unread` instead of an error.
 */
import { type LogSource, readNodeLog } from '../../../cluster/nodes/logs/read-log.ts'
import { bestEffort } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { GuestConfig, Proxmox, StorageOnNode } from '../../../proxmox/port.ts'
import { findDeathEvidence } from './death-evidence.ts'
import { findFreezeCause } from './freeze-cause.ts'
import {
  type DeathCause,
  type FaultDiagnosis,
  type FaultProblem,
  getReportedCause,
  isDeath,
  isFreeze,
} from './guest-fault.ts'

type Requests = LogSource & Pick<Proxmox, 'guestConfig' | 'resources' | 'pace'>

const maxConfigs = 100
/** Allows for a small difference between a node's clock and the cluster's. */
const clockToleranceSeconds = 5

/** Returns the diagnosis of each problem, by its key. A failed request leaves the cause unknown and doesn't throw. */
export async function diagnoseFaults(
  proxmox: Requests,
  problems: readonly FaultProblem[],
  stopSignal: AbortSignal,
): Promise<Map<string, FaultDiagnosis>> {
  // Limit the total time, because the page for a dead guest waits for its diagnosis.
  const signal = AbortSignal.any([stopSignal, proxmox.pace.signal('usual')])
  const options = { signal, wait: 'usual' } as const
  // Only search the log for deaths that have no cause yet. A failed start comes with its own error.
  const deaths = problems.filter((problem) => isDeath(problem) && !getReportedCause(problem.fault))

  const [configs, deathCauses, storages] = await Promise.all([
    requestEach(problems.slice(0, maxConfigs), (problem) => readConfig(proxmox, problem, options)),
    readDeathCauses(proxmox, deaths, options),
    problems.some(isFreeze) ? readStorages(proxmox, options) : [],
  ])

  // If this worker is stopping, don't store its aborted requests as unknown causes. Another worker will repeat them.
  stopSignal.throwIfAborted()

  const diagnose = (problem: FaultProblem, config: GuestConfig | undefined): FaultDiagnosis => {
    const cause = getReportedCause(problem.fault)
    const { isManagedByHa, silence } = problem.fault
    const onboot = isManagedByHa || silence?.isManagedByHa ? 'ha' : readOnboot(config)
    if (cause) return { cause, onboot }
    if (isDeath(problem)) return { cause: deathCauses.get(problem.key)!, onboot }
    return { cause: config ? findFreezeCause(config, problem.node!, storages) : { code: 'storages-unread' } }
  }
  return new Map(problems.map((problem, index) => [problem.key, diagnose(problem, configs[index])]))
}

function readConfig(
  proxmox: Requests,
  { node, fault }: FaultProblem,
  options: CallOptions,
): Promise<GuestConfig | undefined> {
  const [type, vmid] = fault.guest.split(':')
  const guest = { node: node!, kind: type === 'ct' ? 'lxc' : 'qemu', vmid: Number(vmid) } as const
  return bestEffort(proxmox.guestConfig(guest, options), 'the card says that the configuration is unknown')
}

function readOnboot(config: GuestConfig | undefined): NonNullable<FaultDiagnosis['onboot']> {
  if (!config) return 'unknown'
  return config.onboot === '1' ? 'yes' : 'no'
}

async function readStorages(proxmox: Requests, options: CallOptions): Promise<StorageOnNode[]> {
  const resources = await bestEffort(proxmox.resources(options), 'without storages, the cause is `storages-unread`')
  return resources?.storages ?? []
}

async function readDeathCauses(
  proxmox: Requests,
  deaths: readonly FaultProblem[],
  options: CallOptions,
): Promise<Map<string, DeathCause>> {
  const nodes = [...new Set(deaths.map(({ node }) => node!))]
  const causesByNode = await requestEach(nodes, (node) => {
    const deathsOnNode = deaths.filter((death) => death.node === node)
    return readCausesOnNode(proxmox, node, deathsOnNode, options)
  })
  return new Map(causesByNode.flat())
}

/** Finds the cause of each death on a node, reading its log only once. */
async function readCausesOnNode(
  proxmox: Requests,
  node: string,
  deaths: readonly FaultProblem[],
  options: CallOptions,
): Promise<[key: string, cause: DeathCause][]> {
  const window = {
    sinceSeconds: Math.min(...deaths.map(earliestSeconds)),
    untilSeconds: Math.max(...deaths.map(latestSeconds)),
  }
  const log = await bestEffort(readNodeLog(proxmox, node, window, options), 'the card says that the log is unread')
  if (log?.outcome === 'no-privilege') return deaths.map(({ key }) => [key, { code: 'no-privilege' }])
  if (!log || log.outcome === 'no-answer') return deaths.map(({ key }) => [key, { code: 'log-unread' }])

  const evidence = log.outcome === 'read' ? findDeathEvidence(log.lines) : []
  const isIncomplete = log.outcome === 'read' && log.isCut
  return deaths.map((death) => {
    const match = evidence.findLast(
      ({ guest, atSeconds }) => guest === death.fault.guest && atSeconds >= earliestSeconds(death),
    )
    return [death.key, match?.cause ?? { code: isIncomplete ? 'log-unread' : 'no-evidence' }]
  })
}

/** The start of the period in which the guest can have died. `at` is only when we noticed it. */
const earliestSeconds = ({ at, fault }: FaultProblem): number =>
  Math.floor((fault.notBeforeMs ?? Date.parse(at)) / 1000)

const latestSeconds = ({ at }: FaultProblem): number => Date.parse(at) / 1000 + clockToleranceSeconds
