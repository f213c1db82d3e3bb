/**
 * Plans a run of the acceptance test: chooses the steps, rejects anything unsafe, and describes the plan so that the
 * user can confirm it. Nothing here changes the cluster.
 */
import { CliError } from '../../src/app/cli-error.ts'
import { type Join, prepareJoin } from './hosts.ts'
import { drawMark } from './marks.ts'
import type { Site } from './site.ts'
import { listForeignGuests } from './steps/drill.ts'
import { clusterName } from './steps/join.ts'
import { clusterStep, drillSteps, guestSteps, listJoinSteps, listLacks, type Step } from './story.ts'
import { listUsedStorages, type Survey, surveyCluster } from './survey.ts'
import type { Terminal } from './terminal.ts'
import { describeLacks } from './texts.ts'
import { StepFailure } from './verdict.ts'
import { Witness } from './witness.ts'

/** The command-line options that add the optional steps. */
export interface Wishes {
  join?: boolean | undefined
  host?: string[] | undefined
  fingerprint?: string[] | undefined
  /** The node to shut down in an HA drill. */
  drill?: string | undefined
}

export interface Plan {
  /** How to reach the cluster. */
  site: Site
  /** The unique name prefix of everything that this run creates. */
  mark: string
  /** The nodes and storages to use, and the requirements that the cluster doesn't meet. */
  survey: Survey
  steps: Step[]
  join: Join | undefined
  drillNode: string | undefined
}

/**
 * Throws unless the `read` token can see all guests. Proxmox silently omits the guests that a token may not see, so a
 * node could look empty, or a cluster clean, when it isn't.
 */
export async function requireFullView(site: Site, { translate }: Terminal): Promise<void> {
  const privileges = await new Witness(site).readPrivileges('/vms', site.tokens.read).catch((error) => {
    if (!(error instanceof StepFailure)) throw error
    throw new CliError(`${error.detail.trim()}\n${translate('unreadable')}`)
  })
  if (!privileges['VM.Audit']) throw new CliError(translate('partlyBlind', { token: site.tokens.read.id }))
}

/** Builds the plan. Throws if a node is offline, or if the drill's node is unknown or has the user's guests on it. */
export async function planRun(site: Site, options: Wishes, terminal: Terminal): Promise<Plan> {
  const { translate } = terminal
  const witness = new Witness(site)
  const mark = drawMark()
  const { cluster, online, offline } = await witness.readMembers()
  if (offline.length > 0) throw new CliError(translate('offline', { nodes: offline.join(', ') }))

  const join = options.join ? await prepareJoin(site, online, options, terminal) : undefined
  const joining = join?.hosts.map(({ name }) => name) ?? []

  // Don't shut down a node that has the user's guests. Joining hosts need no check, since a host with guests can't
  // join.
  const node = options.drill
  if (node !== undefined && !joining.includes(node)) {
    if (!online.includes(node))
      throw new CliError(translate('unknownNode', { node, nodes: [...online, ...joining].join(', ') }))

    const guests = (await listForeignGuests(witness, node, mark)).map(({ name, vmid }) => name ?? vmid).join(', ')
    if (guests) throw new CliError(translate('foreignGuests', { node, guests }))
  }

  const steps = [...guestSteps]
  if (join) steps.unshift(...listJoinSteps(join))
  if (join && !cluster) steps.unshift(clusterStep)
  if (node) steps.push(...drillSteps)

  // List simulated hosts explicitly. They don't respond at the addresses that they announce, so Quorum couldn't
  // discover them.
  const endpoints = site.isOnLoopback
    ? [...site.endpoints, ...(join?.hosts ?? []).map(({ endpoint }) => endpoint)]
    : site.endpoints
  return {
    site: { ...site, endpoints },
    mark,
    steps,
    join,
    drillNode: node,
    survey: await surveyCluster(witness, joining, node),
  }
}

/** Formats the plan as a numbered list of steps, followed by its effects on the cluster. */
export function describePlan(
  { site, mark, survey, steps, join, drillNode }: Plan,
  { translate, words }: Terminal,
): string {
  const { version, nodes, bridge, hasCeph } = survey
  const lines = [translate('plan', { version, nodes: nodes.join(', '), endpoint: site.endpoints[0]! })]

  for (const [index, step] of steps.entries()) {
    const unmetNeeds = listLacks(step, survey)
    const skipNote = unmetNeeds.length > 0 ? ` (${words.verdicts.skipped}. ${describeLacks(unmetNeeds, words)})` : ''
    lines.push(`${String(index + 1).padStart(4)}. ${words.steps[step.name]}${skipNote}`)
  }

  const storages = listUsedStorages(survey).join(', ')
  lines.push('', translate('makes', { mark, storages, bridge }))

  const willRun = (name: Step['name']) =>
    steps.some((step) => step.name === name && listLacks(step, survey).length === 0)
  if (willRun('cluster')) lines.push(translate('createsCluster', { name: clusterName }))
  if (join) lines.push(translate('joins', { hosts: join.hosts.map(({ name }) => name).join(', ') }))
  if (willRun('group')) lines.push(translate('armsWatchdogs'))
  if (drillNode && willRun('drill')) {
    lines.push(translate(site.findPowerDevice(drillNode) ? 'drillsWithDevice' : 'drillsByHand', { node: drillNode }))
    if (hasCeph) lines.push(translate('setsNoout'))
  }
  return lines.join('\n')
}
