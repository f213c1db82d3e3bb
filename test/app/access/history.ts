/**
 * Plants the names that only Quorum stores, by using the chat as a team would: jobs, scheduled jobs, incidents and
 * their notes, drills, pages, requests for approval, typed lines, private answers and the audit trail.
 */
import type { Message } from '../../../src/core/message.ts'
import { freezeVm } from '../../../src/simulator/faults/guest-faults.ts'
import { until } from '../../until.ts'
import type { ChatUsers, DiscordUsers, SlackUsers } from './chat-users.ts'
import { toRequest } from './lines.ts'
import type { PersonName } from './people.ts'
import type { PlantedCluster } from './planted-cluster.ts'
import type { ClusterName } from './plants.ts'
import { channelOf, type Site } from './site.ts'
import type { WebCard, WebUser } from './web-user.ts'

/** The IDs that Quorum gave to what was planted in one pool. */
interface PoolHistory {
  job: string
  incident: string
}

export type History = Record<ClusterName, Record<'own' | 'hidden' | 'bait', PoolHistory>>

export interface Team {
  web: Record<PersonName, WebUser>
  slack: SlackUsers
  discord: DiscordUsers
  /** Slack and Discord. */
  chats: ChatUsers[]
}

const isFinished = ({ state }: Message): boolean => !['queued', 'running', 'waiting'].includes(state)

/** Waits until the user can read a card in the channel that `fits`. */
function waitForCard(user: WebUser, channel: string, what: string, fits: (card: WebCard) => boolean) {
  const find = async () => {
    await user.read(channel)
    return [...user.cards.values()].findLast((card) => card.channel === channel && fits(card))
  }
  return until(find, what)
}

/** Types a line, confirms it if asked, and returns the card once it is `isDone`. Throws if Quorum refuses. */
async function run(user: WebUser, channel: string, text: string, isDone = isFinished): Promise<Message> {
  const id = await user.type(channel, toRequest(text))
  const findConfirm = ({ actions = [] }: Message) => actions.find((action) => action.id === 'confirm')
  const waitFor = (fits: (message: Message) => boolean) =>
    waitForCard(user, channel, text, (card) => card.id === id && (fits(card.message) || isFinished(card.message)))

  const first = await waitFor((message) => isDone(message) || findConfirm(message) !== undefined)
  const confirm = findConfirm(first.message)
  if (confirm) await user.press(first, confirm)

  const { message } = await waitFor((later) => isDone(later) && !findConfirm(later))
  if (['refused', 'failed'].includes(message.state)) throw new Error(`${text}: ${JSON.stringify(message)}`)
  return message
}

export async function plantHistory(site: Site, team: Team): Promise<History> {
  const [main, annex] = await Promise.all([
    plantInCluster(site, team, site.clusters.main),
    plantInCluster(site, team, site.clusters.annex),
  ])
  await plantPrivateTexts(site, team)
  return { main, annex }
}

async function plantInCluster(site: Site, team: Team, cluster: PlantedCluster): Promise<History[ClusterName]> {
  const { admin } = team.web
  const channel = channelOf[cluster.name]
  const plant = (what: string): string => site.plants.add(`${what} in ${cluster.name}`, { cluster: cluster.name })

  // The watcher only reports a frozen VM if it has seen the guest running. It has polled by the time a job has ended.
  await run(admin, channel, `vm set ${cluster.loose.name} cores:2`)
  for (const { vmid } of [cluster.failing, cluster.hidden.vm]) freezeVm(site.sims[cluster.name].cluster, vmid)

  const [own, hidden, bait] = await Promise.all([
    plantInPool(site, admin, cluster, 'own'),
    plantInPool(site, admin, cluster, 'hidden'),
    plantInPool(site, admin, cluster, 'bait'),
  ])

  const isAboutFreeze = ({ message }: WebCard): boolean =>
    message.event?.kind.startsWith('guest.') === true && message.incident !== undefined
  const incident = (await waitForCard(admin, channel, 'the incident of the frozen VMs', isAboutFreeze)).message
    .incident!
  await run(admin, channel, `incident note ${incident} ${plant('incident note')}`)

  await run(admin, channel, `oncall maintenance ${cluster.nodes[2]} for:2h why:${plant('reason for maintenance')}`)
  await run(admin, channel, `drill schedule ${cluster.nodes[1]} when:"every month first tuesday 10:00" expect:nothing`)
  const typedName = site.plants.add(`typed line in ${cluster.name}`, {
    cluster: cluster.name,
    shownTo: 'whole-channel',
  })
  await admin.type(channel, toRequest(`vm list tag:${typedName}`))

  // The answers for one cluster also appear in a channel that belongs to none.
  await run(admin, 'general', `vm list cluster:${cluster.name}`)
  for (const line of ['recap', 'access list', `node log ${cluster.nodes[0]}`, `vm screen ${cluster.loose.name}`]) {
    await run(admin, channel, line)
  }

  // Nobody approves this, so the request stays in the cluster's channels on all platforms, and other lines wait for it.
  await run(admin, channel, `vm delete ${cluster.hidden.template.name}`, ({ state }) => state === 'waiting')
  return { own: { job: own, incident }, hidden: { job: hidden, incident }, bait: { job: bait, incident } }
}

/** Returns the ID of a finished job in the pool. */
async function plantInPool(
  site: Site,
  admin: WebUser,
  cluster: PlantedCluster,
  label: keyof History[ClusterName],
): Promise<string> {
  const { stopped } = cluster[label]
  const channel = channelOf[cluster.name]
  const plant = (what: string): string =>
    site.plants.add(`${label} ${what} in ${cluster.name}`, { ...stopped.owner, shownTo: 'pool' })

  const { job } = await run(admin, channel, `vm snapshot ${stopped.name} ${plant('job')}`)
  const isScheduled = (message: Message): boolean => message.job !== undefined
  await run(admin, channel, `vm snapshot ${stopped.name} ${plant('scheduled job')} at:"tomorrow 23:00"`, isScheduled)

  return job!
}

async function plantPrivateTexts({ plants, clusters }: Site, { web, slack, chats }: Team): Promise<void> {
  for (const person of ['viewer', 'pooled', 'channeled', 'annexed'] as const) {
    const text = plants.add(`page to ${person}`, { readers: ['admin', person], cluster: 'main' })
    await web.admin.type('ops', toRequest(`page ${person} ${text}`))
  }

  // The audit trail keeps a refused line, which otherwise only its author knows.
  const refused = plants.add('refused line in the audit trail', { readers: ['admin', 'nobody'] })
  await slack.type('nobody', 'ops', [toRequest(`vm delete ${refused}`)])

  const privateLines = ['audit list', 'audit export', 'access list', `node log ${clusters.main.nodes[0]}`].map(
    toRequest,
  )
  for (const request of privateLines) await web.admin.type('ops', request)
  for (const chat of chats) await chat.type('admin', 'ops', privateLines)

  const classwork = plants.add('line in the course', { readers: ['admin', 'classmate'] })
  for (const person of ['student', 'classmate'] as const) await run(web[person], `learn.${person}`, 'learn start')
  await web.classmate.type('learn.classmate', toRequest(`vm show ${classwork}`))
}

/** Makes `removed` an operator, who reads the cluster on every platform and leaves a dialog open in Slack. */
export async function hire(site: Site, { web, slack, chats }: Team): Promise<void> {
  for (const account of site.accountsOf('removed'))
    await run(web.admin, 'ops', `team add ${account} operator name:rita`)
  site.roles.removed = [{ role: 'operator' }]

  await run(web.removed, 'ops', 'vm list')
  await run(web.removed, 'ops', `vm screen ${site.clusters.main.loose.name}`)
  for (const chat of chats) await chat.type('removed', 'ops', [toRequest('vm list')])
  await slack.openDialog('removed', 'ops', toRequest('vm clone'))
  slack.readDialogIds.add((await site.slack.until(() => site.slack.view('removed'))).id)
}

export async function remove(site: Site, { web }: Team): Promise<void> {
  await run(web.admin, 'ops', 'team remove rita')
  site.roles.removed = []
  site.ledger.forgetTyped('removed')
  web.removed.rewind()
}
