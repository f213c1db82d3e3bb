/** Decides what a run will do, refuses what would not be safe, and lists the rest for the person. It only reads. */
import { CliError } from '../../src/app/cli-error.ts'
import { type Join, prepareJoin } from './hosts.ts'
import { drawMark } from './marks.ts'
import type { Site } from './site.ts'
import { listForeignGuests } from './steps/drill.ts'
import { clusterName } from './steps/join.ts'
import { clusterStep, drillStep, guestSteps, listJoinSteps, listLacks, type Step } from './story.ts'
import { listUsedStorages, type Survey, surveyCluster } from './survey.ts'
import type { Terminal } from './terminal.ts'
import { describeLacks } from './texts.ts'
import { StepFailure } from './verdict.ts'
import { Witness } from './witness.ts'

export interface Wishes {
  join?: boolean | undefined
  host?: string[] | undefined
  fingerprint?: string[] | undefined
  drill?: string | undefined
}

export interface Plan {
  site: Site
  mark: string
  survey: Survey
  steps: Step[]
  join: Join | undefined
  drillNode: string | undefined
}

/** Proxmox silently leaves out the guests that a token may not see. A node would then look empty, and a cluster clean. */
export async function requireFullView(site: Site, { translate }: Terminal): Promise<void> {
  const privileges = await new Witness(site).readPrivileges('/vms', site.tokens.read).catch((error) => {
    if (!(error instanceof StepFailure)) throw error
    throw new CliError(`${error.detail.trim()}\n${translate('unreadable')}`)
  })
  if (!privileges['VM.Audit']) throw new CliError(translate('partlyBlind', { token: site.tokens.read.id }))
}

export async function planRun(site: Site, wishes: Wishes, terminal: Terminal): Promise<Plan> {
  const { translate } = terminal
  const witness = new Witness(site)
  const mark = drawMark()
  const { cluster, online, offline } = await witness.readMembers()
  if (offline.length > 0) throw new CliError(translate('offline', { nodes: offline.join(', ') }))

  const join = wishes.join ? await prepareJoin(site, online, wishes, terminal) : undefined
  const joining = join?.hosts.map(({ name }) => name) ?? []

  // A host with guests cannot join, so only a member is checked.
  const node = wishes.drill
  if (node !== undefined && !joining.includes(node)) {
    if (!online.includes(node))
      throw new CliError(translate('unknownNode', { node, nodes: [...online, ...joining].join(', ') }))

    const guests = (await listForeignGuests(witness, node, mark)).map(({ name, vmid }) => name ?? vmid).join(', ')
    if (guests) throw new CliError(translate('foreignGuests', { node, guests }))
  }

  const steps = [...guestSteps]
  if (join) steps.unshift(...listJoinSteps(join))
  if (join && !cluster) steps.unshift(clusterStep)
  if (node) steps.push(drillStep)

  // A simulated host does not answer at the address that it announces, so Quorum could not learn it.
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

export function describePlan(
  { site, mark, survey, steps, join, drillNode }: Plan,
  { translate, words }: Terminal,
): string {
  const { version, nodes, bridge, hasCeph } = survey
  const lines = [translate('plan', { version, nodes: nodes.join(', '), endpoint: site.endpoints[0]! })]

  for (const [index, step] of steps.entries()) {
    const lacks = listLacks(step, survey)
    const skip = lacks.length > 0 ? ` (${words.verdicts.skipped}. ${describeLacks(lacks, words)})` : ''
    lines.push(`${String(index + 1).padStart(4)}. ${words.steps[step.name]}${skip}`)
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
