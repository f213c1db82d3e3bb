/**
 * Plans the storages with `type: ceph` in a blueprint (a YAML file that describes a cluster). Each one that doesn't
 * exist yet becomes a step that runs the `ceph setup` job.
 *
 * That job turns the nodes' disks into OSDs (Ceph's storage daemons), so the user should confirm which disks it will
 * use. If all nodes are already in the cluster, we read and list those disks. If earlier steps of the blueprint still
 * have to join hosts, our API tokens can't read those hosts yet. We then show a warning, confirm `any-empty` instead of
 * a list of disks, and leave the check to the job.
 */
import { setupCommand } from '../../cluster/ceph/setup/arguments.ts'
import { findRisks, findShortages, listDisks, osdsAfter } from '../../cluster/ceph/setup/assess.ts'
import type { ChosenDisk } from '../../cluster/ceph/setup/disks.ts'
import {
  copyCount,
  isOwnCephStorage,
  listRootNodes,
  planLayout,
  type SetupRequest,
} from '../../cluster/ceph/setup/layout.ts'
import { chooseRelease, requireOffered } from '../../cluster/ceph/setup/release.ts'
import { createPoolLine } from '../../cluster/ceph/setup/services.ts'
import { readSurvey } from '../../cluster/ceph/setup/survey.ts'
import type { SetupTexts } from '../../cluster/ceph/setup/texts.ts'
import { listCephRepositoryWarnings } from '../../cluster/hosts/packages/repositories.ts'
import { requireRootAccess } from '../../cluster/nodes/root-access.ts'
import type { Services } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { findAnyNode } from '../../core/guests/find.ts'
import { interpolate, type Language } from '../../core/language.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { ApplyFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'
import { type ApplyStep, compareSettings, type StepTitle, todo } from './step.ts'

interface Context {
  blueprint: Blueprint
  current: ApplyFacts
  proxmox: Proxmox
  cluster: string
  language: Language
  texts: SetupTexts
  services: Services
  signal: AbortSignal
}

interface CheckedSetup {
  confirmedDisks: ChosenDisk[] | 'any-empty'
  confirmedRelease?: string
  /** The current cluster members on which the job will act as root. */
  rootNodes: string[]
  warnings: string[]
}

export const cephSteps = (context: Context): Promise<ApplyStep[]> =>
  Promise.all(
    context.blueprint.storage.filter(({ type }) => type === 'ceph').map((wanted) => planCephStorage(wanted, context)),
  )

/** Plans the step for one storage. If a check fails, it returns an `impossible` step instead of throwing. */
async function planCephStorage(
  { id, network, release, nodes = [], disks = [] }: Blueprint['storage'][number],
  context: Context,
): Promise<ApplyStep> {
  const title: StepTitle = { kind: 'storage', values: { id, type: 'ceph' } }
  const existing = context.current.storages.find(({ storage }) => storage.toLowerCase() === id.toLowerCase())
  // If the storage already exists, the step is done, provided that it is this cluster's own Ceph.
  if (existing) return compareSettings(title, [['type', isOwnCephStorage(existing) ? 'ceph' : existing.type, 'ceph']])

  const request = { storage: id, network, release, nodes, disks, mayWipe: false }
  const isJoining = listPlannedNodes(context).length > context.current.status.members.length
  try {
    const { rootNodes, warnings, ...confirmed } = isJoining
      ? await checkBeforeJoins(request, context)
      : await checkOnCluster(request, context)

    // A job that joins hosts always runs on a worker process with root access.
    const { services, cluster, signal } = context
    const hasRoot = isJoining || (await services.hasRootWorker(cluster))
    if (hasRoot) await requireRootAccess(services, cluster, rootNodes, signal)
    // Without root access, the user has to paste shell commands for the job.
    else warnings.push(context.texts.byPaste)

    return todo(title, {
      worker: 'ceph-setup',
      payload: { request, ...confirmed, hasRoot },
      command: setupCommand(request),
      shell: createPoolLine(id),
      warnings,
    })
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    return { title, state: 'impossible', reason: { code: 'refused', values: {}, refused: error } }
  }
}

/** Returns the nodes that the cluster will have once the blueprint's hosts have joined. */
function listPlannedNodes({ blueprint: { cluster }, current }: Context): { name: string }[] {
  const joining = cluster ? [cluster.first, ...cluster.join] : []
  const members = current.status.members.map(({ name }) => name)
  return [...new Set([...members, ...joining])].map((name) => ({ name }))
}

/**
 * Runs the checks that are possible while hosts still have to join. Our API tokens can't read the disks of those hosts
 * yet, so the job checks them later.
 */
async function checkBeforeJoins({ nodes, disks, release }: SetupRequest, context: Context): Promise<CheckedSetup> {
  const { proxmox, current, language, signal } = context
  const planned = listPlannedNodes(context)
  const requestedNodes = new Set(nodes.map((name) => findAnyNode(planned, name, context.cluster)))
  const count = requestedNodes.size || planned.length
  // Ceph keeps each of its three copies on a different node. If no nodes are listed, all of them are used.
  if (count < copyCount) throw new UserError('ceph-few-nodes', { count })

  const isUsed = (name: string): boolean =>
    requestedNodes.size === 0 || [...requestedNodes].some((node) => node.name === name)
  const members = current.status.members.filter(({ name, online }) => online && isUsed(name)).map(({ name }) => name)
  if (release !== undefined) await requestEach(members, (node) => requireOffered(proxmox, node, release, { signal }))

  const { takesNamedDisks, takesAllDisks } = context.texts
  const warning = disks.length > 0 ? interpolate(takesNamedDisks, { disks: disks.join(', ') }) : takesAllDisks
  const repositoryWarnings = await listCephRepositoryWarnings(proxmox, members, language, { signal })
  return { confirmedDisks: 'any-empty', rootNodes: members, warnings: [warning, ...repositoryWarnings] }
}

/** Runs the same checks as `ceph setup` and chooses the disks, for when all nodes are already in the cluster. */
async function checkOnCluster(
  request: SetupRequest,
  { proxmox, cluster, language, texts, signal }: Context,
): Promise<CheckedSetup> {
  const survey = await readSurvey(proxmox, cluster, request.nodes, signal)
  const layout = planLayout(survey, request)
  const { disks, network } = layout
  const confirmedRelease = await chooseRelease(proxmox, survey, request.release, { signal })

  const warnings = [
    ...findShortages(survey, osdsAfter(survey, disks), texts),
    ...findRisks(survey, disks, network, texts),
    ...(await listCephRepositoryWarnings(proxmox, layout.installNodes, language, { signal })),
  ]
  if (disks.length > 0) warnings.unshift(interpolate(texts.takesDisks, { disks: listDisks(disks) }))
  return { confirmedDisks: disks, confirmedRelease, rootNodes: listRootNodes(layout), warnings }
}
