/**
 * Decides whether a request for a missing role ("Ask an admin") also pages someone, and whom.
 *
 * We page during an incident, if the asker may use the `page` command. Otherwise the request is only posted in the
 * chat. ask-for-role.ts handles the button in both cases.
 */
import { defineTexts, interpolate } from '../../core/language.ts'
import { type Action, type ActionId, type Message, opensForm, runAction } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Order } from '../../core/order.ts'
import { type Identity, type Role, roles, roleToRequest } from '../../core/roles.ts'
import { isComplete } from '../../syntax/repair-hint.ts'
import type { Conversation } from '../alerts.ts'
import type { DispatchServices } from '../events.ts'
import { readLine, tryReadLine } from '../read-order.ts'
import { toCommandScope } from '../rights.ts'

export const askLabels = defineTexts({
  en: {
    viewer: 'Ask a colleague',
    operator: 'Ask an operator',
    admin: 'Ask an admin',
    needsRole: '“{step}” needs the role {role}.',
    pages: 'An incident is open, so "{ask}" pages {person}.',
  },
  es: {
    viewer: 'Pedir a un colega',
    operator: 'Pedir a un operador',
    admin: 'Pedir a un administrador',
    needsRole: '«{step}» necesita el rol {role}.',
    pages: 'Hay un incidente abierto, así que «{ask}» le envía un aviso a {person}.',
  },
})

export const toAskAction = (role: Role): ActionId => runAction(`ask ${role}`)

/** A command that a user wants someone with `role` to run for them. */
export interface Wish {
  /** The command line, written so that it means the same in every channel. */
  line: string
  cluster: string | undefined
  role: Role
}

/** Whom to page for a role request, and about which incident. */
export interface RolePage {
  /** A name from the `people` configuration, or an account that isn't listed there. */
  person: string
  incident: string
}

/** Returns whom the request pages and about which incident, or `undefined` if it pages nobody. */
export async function findRolePage(
  wish: Wish,
  asker: Conversation,
  services: DispatchServices,
): Promise<RolePage | undefined> {
  const { access, catalogue, student } = services
  const pageCommand = catalogue.get('page')?.command
  if (student || !pageCommand) return undefined

  const incident = await findOpenIncident(wish.cluster, asker, services)
  if (!incident) return undefined

  const mayPage = await access.may(asker.identity, pageCommand.role, {
    cluster: incident.cluster,
    channel: asker.target,
  })
  if (!mayPage) return undefined

  const person = await findHolder(wish, incident.cluster, asker, services)
  return person === undefined ? undefined : { person, incident: incident.id }
}

/**
 * Returns the open incident of the asker's thread, or else a critical one, or else the first in the list. Skips
 * incidents during announced maintenance, which are no reason to wake anyone.
 */
async function findOpenIncident(cluster: string | undefined, asker: Conversation, services: DispatchServices) {
  const { alerts, incidents, oncall } = services
  const filter = { live: true }
  const open = await incidents.list(cluster === undefined ? filter : { ...filter, cluster })
  const unplanned = open.filter(({ announced }) => !announced || Date.parse(announced.until) <= oncall.now())
  if (unplanned.length === 0) return undefined

  const threadIncident = await alerts?.incidentOfThread(asker)
  return (
    unplanned.find(({ id }) => id === threadIncident) ??
    unplanned.find(({ severity }) => severity === 'critical') ??
    unplanned[0]
  )
}

/** Returns the first reachable person, other than the asker, who has the role. Those on call are tried first. */
async function findHolder(
  wish: Wish,
  incidentCluster: string,
  asker: Conversation,
  services: DispatchServices,
): Promise<string | undefined> {
  const { access, alerts, catalogue, channels, pages } = services
  const { line, role, cluster = '' } = wish
  const { command } = readLine(line, catalogue).entry

  const holdsRole = async (account: Identity): Promise<boolean> => {
    for (const channel of [asker.target, account, ...channels.posts(cluster)]) {
      if (await access.may(account, role, toCommandScope(command, cluster, channel))) return true
    }
    return false
  }

  const onCall = (await alerts?.listPeopleOnCall()) ?? []
  const grantees = access.grants.flatMap(({ who }) => who)
  for (const person of new Set([...onCall, ...access.people.map(({ name }) => name), ...grantees])) {
    if (alerts && !(await alerts.isResponder(person, incidentCluster))) continue

    for (const account of pages.reachOf(person).accounts) {
      if (!access.samePerson(account, asker.identity) && (await holdsRole(account))) return person
    }
  }
  return undefined
}

/**
 * During an incident, replaces a reply's first button with "Ask an admin" if it needs a role that the requester
 * doesn't have. This saves them from clicking that button only to be rejected.
 */
export async function withPageButton(answer: Message, order: Order, services: DispatchServices): Promise<Message> {
  const [firstAction, ...otherActions] = answer.actions ?? []
  if (!firstAction) return answer

  const wish = await bestEffort(findWishToPage(firstAction, order, services), 'only a button is lost')
  if (!wish) return answer

  const { line, role } = wish
  const labels = askLabels[order.language]
  const button: Action = {
    id: toAskAction(role),
    label: labels[role],
    line,
    style: 'primary',
    offeredTo: { role: 'operator', below: role },
  }
  const remark = interpolate(labels.needsRole, { step: firstAction.label, role })
  return { ...answer, text: `${answer.text ?? ''}\n${remark}`.trim(), actions: [button, ...otherActions] }
}

/**
 * Returns what to request for `step`, or `undefined` unless the requester lacks its role and asking would page someone.
 */
async function findWishToPage(step: Action, order: Order, services: DispatchServices): Promise<Wish | undefined> {
  const { access, catalogue, clusterNames } = services
  const { cluster, requester: identity, target, thread } = order
  if (step.line === undefined || opensForm(step.id) || cluster === '') return undefined

  const command = tryReadLine(step.line, catalogue)?.entry.command
  const role = command && roles.find((candidate) => candidate === roleToRequest(command))
  if (!role || !isComplete(step.line, catalogue)) return undefined
  if (await access.may(identity, role, toCommandScope(command, cluster, target))) return undefined

  const needsCluster = clusterNames.length > 1 && !/\bcluster:/.test(step.line)
  const line = needsCluster ? `${step.line} cluster:${cluster}` : step.line
  const wish = { line, cluster, role }
  return (await findRolePage(wish, { identity, target, thread }, services)) && wish
}
