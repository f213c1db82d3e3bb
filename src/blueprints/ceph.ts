/** The storages of a blueprint with `type: ceph`. Each is a run of `ceph setup`. */
import { setupCommand } from '../ceph/setup/arguments.ts'
import { findRisks, findShortages, listDisks, osdsAfter } from '../ceph/setup/assess.ts'
import type { ChosenDisk } from '../ceph/setup/disks.ts'
import { copyCount, isOwnCephStorage, planLayout, type SetupRequest } from '../ceph/setup/layout.ts'
import { poolLine } from '../ceph/setup/services.ts'
import type { SetupTexts } from '../ceph/setup/setup-en.ts'
import { readSurvey } from '../ceph/setup/survey.ts'
import { Refused } from '../core/errors.ts'
import { findAnyNode } from '../core/find.ts'
import { fill } from '../core/language.ts'
import type { Proxmox } from '../proxmox/port.ts'
import type { ClusterFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'
import { compared, type Step, type StepTitle, todo } from './step.ts'

interface Context {
  blueprint: Blueprint
  current: ClusterFacts
  proxmox: Proxmox
  cluster: string
  texts: SetupTexts
  hasRootWorker(): Promise<boolean>
  signal: AbortSignal
}

interface CheckedSetup {
  confirmedDisks: ChosenDisk[] | 'any-empty'
  warnings: string[]
}

export const cephSteps = (context: Context): Promise<Step[]> =>
  Promise.all(
    context.blueprint.storage.filter(({ type }) => type === 'ceph').map((wanted) => cephStep(wanted, context)),
  )

async function cephStep(
  { id, network, nodes = [], disks = [] }: Blueprint['storage'][number],
  context: Context,
): Promise<Step> {
  const title: StepTitle = { kind: 'storage', values: { id, type: 'ceph' } }
  const existing = context.current.storages.find(({ storage }) => storage.toLowerCase() === id.toLowerCase())
  if (existing) return compared(title, [['type', isOwnCephStorage(existing) ? 'ceph' : existing.type, 'ceph']])
  const request = { storage: id, network, nodes, disks, mayWipe: false }
  const isJoining = plannedNodes(context).length > context.current.status.members.length
  try {
    const { confirmedDisks, warnings } = isJoining
      ? checkBeforeJoins(request, context)
      : await checkOnCluster(request, context)
    // A job that joins hosts runs on a root worker in any case.
    const hasRoot = isJoining || (await context.hasRootWorker())
    if (!hasRoot) warnings.push(context.texts.byPaste)
    return todo(title, {
      worker: 'ceph-setup',
      payload: { request, confirmedDisks, hasRoot },
      command: setupCommand(request),
      shell: poolLine(id),
      warnings,
    })
  } catch (error) {
    if (!(error instanceof Refused)) throw error
    return { title, state: 'impossible', reason: { code: 'refused', values: {}, refused: error } }
  }
}

function plannedNodes({ blueprint: { cluster }, current }: Context): { name: string }[] {
  const joining = cluster ? [cluster.first, ...cluster.join] : []
  return [...new Set([...current.status.members.map(({ name }) => name), ...joining])].map((name) => ({ name }))
}

/** The tokens cannot read the disks of a host before it has joined, so the job checks them. */
function checkBeforeJoins({ nodes, disks }: SetupRequest, context: Context): CheckedSetup {
  const planned = plannedNodes(context)
  const named = new Set(nodes.map((name) => findAnyNode(planned, name, context.cluster)))
  const count = named.size || planned.length
  if (count < copyCount) throw new Refused('ceph-few-nodes', { count })
  const { takesNamedDisks, takesAllDisks } = context.texts
  const warning = disks.length > 0 ? fill(takesNamedDisks, { disks: disks.join(', ') }) : takesAllDisks
  return { confirmedDisks: 'any-empty', warnings: [warning] }
}

async function checkOnCluster(
  request: SetupRequest,
  { proxmox, cluster, texts, signal }: Context,
): Promise<CheckedSetup> {
  const survey = await readSurvey(proxmox, cluster, request.nodes, signal)
  const { disks, network } = planLayout(survey, request)
  const warnings = [
    ...findShortages(survey, osdsAfter(survey, disks), texts),
    ...findRisks(survey, disks, network, texts),
  ]
  if (disks.length > 0) warnings.unshift(fill(texts.takesDisks, { disks: listDisks(disks) }))
  return { confirmedDisks: disks, warnings }
}
