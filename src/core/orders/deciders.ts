import { Refused } from '../errors.ts'
import type { Click, DispatchServices } from '../events.ts'
import type { Language } from '../language.ts'
import type { ActionId } from '../message.ts'
import { holds, type Identity, type Role } from '../roles.ts'
import { possibleApprovers } from './approvals.ts'
import type { PendingOrder } from './order.ts'
import { placeOf, requireRole, rightsFor, roleNow } from './rights.ts'

type Decider = 'requester' | 'requester or admin' | 'anybody' | 'anybody else'

/** The buttons of an order that waits, and who may press each; all of them must hold the command's role as well. */
const buttons: Record<PendingOrder['kind'], Partial<Record<ActionId, Decider>>> = {
  form: { 'form.submit': 'requester', 'form.cancel': 'requester or admin' },
  confirm: { confirm: 'requester', cancel: 'requester or admin' },
  // `confirm` is for a requester who must confirm twice, and for a first confirmation that is delivered again.
  approve: { approve: 'anybody else', reject: 'anybody', cancel: 'requester or admin', confirm: 'requester' },
}

/** @throws Refused unless the card has this button and this person may press it */
export async function checkDecider(
  click: Click,
  pending: PendingOrder,
  language: Language,
  services: DispatchServices,
): Promise<void> {
  const { access, catalogue, words } = services
  const { order, kind } = pending
  const isRequester = access.samePerson(click.identity, order.requester)
  const decider = buttons[kind][click.action]
  // Other people see the button only on a card that was confirmed just now.
  const isOldButton = kind === 'approve' && click.action === 'confirm' && !isRequester
  if (decider === undefined || isOldButton) throw new Refused('not-a-decision')
  const role = await roleOfClicker(click, pending, isRequester, services)
  const isForOthers = decider.startsWith('anybody') || (decider === 'requester or admin' && role === 'admin')
  if (!isRequester && !isForOthers) {
    throw new Refused('not-yours', { who: access.nameOf(order.requester), line: order.line })
  }
  const { role: needs } = catalogue.commandAt(order.path)
  const { within: _, ...elsewhere } = order
  const place = placeOf(elsewhere, click.target)
  requireRole(role, { command: order.path, needs, identity: click.identity, place, language }, services)
  if (decider !== 'anybody else') return
  if (isRequester) {
    const who =
      possibleApprovers(order, services)
        .map((one) => access.nameOf(one))
        .join(', ') || words[order.language].say.none
    throw new Refused('own-approval', { role: needs, who })
  }
  if (!access.areTwoPeople(click.identity, order.requester)) {
    const unnamed = [click.identity, order.requester].filter((identity) => access.person(identity) === undefined)
    throw new Refused('perhaps-one-person', { accounts: unnamed.join(', '), first: unnamed[0]! })
  }
}

async function roleOfClicker(
  { identity, target }: Click,
  { kind, order }: PendingOrder,
  isRequester: boolean,
  { access, catalogue, clusters }: DispatchServices,
): Promise<Role | undefined> {
  const command = catalogue.commandAt(order.path)
  const { within, ...elsewhere } = order
  const place = placeOf(elsewhere, target)
  // A form does not say yet where it will act, so any pool of the requester is enough until it is submitted.
  if (kind === 'form' && isRequester) return (await rightsFor(access, command, identity, place)).role
  return roleNow({ identity, needs: command.role, place, within }, access, clusters)
}

/** The earlier approvals of people who still hold the role, and who have not turned out to be the requester. */
export async function validApprovals(
  { order, approvedBy, approvedIn }: PendingOrder,
  { access, catalogue, clusters }: DispatchServices,
): Promise<Identity[]> {
  const { role: needs } = catalogue.commandAt(order.path)
  const { within, ...elsewhere } = order
  const valid: Identity[] = []

  for (const identity of approvedBy) {
    const place = placeOf(elsewhere, approvedIn?.[identity] ?? order.target)
    const role = await roleNow({ identity, needs, place, within }, access, clusters)
    if (holds(role, needs) && access.areTwoPeople(identity, order.requester)) valid.push(identity)
  }
  return valid
}
