/**
 * Checks who may press the buttons of an order that waits for its form, a confirmation or an approval.
 *
 * Everybody in the channel sees the same buttons, so each click is checked here, with the role that the person holds
 * now. An approval must come from a second human: two accounts on different chat platforms count as two people only if
 * Quorum knows whose they are.
 */
import { UserError } from '../../core/errors.ts'
import type { Language } from '../../core/language.ts'
import type { ActionId } from '../../core/message.ts'
import type { Order, PendingOrder } from '../../core/order.ts'
import { type Identity, isRoleAtLeast, type Role } from '../../core/roles.ts'
import { nameApprovers } from '../approvals.ts'
import type { Click, DispatchServices } from '../events.ts'
import { readCurrentRole, requireRole, rightsFor, toRoleScopeWithoutPools } from '../rights.ts'
import { runNowAction } from '../waiting/wait-card.ts'

type Decider = 'requester' | 'requester or admin' | 'requester or operator' | 'anybody' | 'anybody else'

/** The buttons of an order that waits, and who may press each; all of them must hold the command's role as well. */
const buttons: Record<PendingOrder['kind'], Partial<Record<ActionId, Decider>>> = {
  form: { 'form.submit': 'requester', 'form.cancel': 'requester or admin' },
  wait: { cancel: 'requester or operator', [runNowAction]: 'requester' },
  confirm: { confirm: 'requester', cancel: 'requester or admin' },
  // `confirm` is for a requester who must confirm twice, and for a first confirmation that is delivered again.
  approve: { approve: 'anybody else', reject: 'anybody', cancel: 'requester or admin', confirm: 'requester' },
}

/** A confirmation that asks for the name of the target is a form. `confirm` is answered with the name that it lacks. */
const nameButtons: (typeof buttons)['confirm'] = { ...buttons.form, ...buttons.confirm }

/** @throws UserError unless the card has this button and this person may press it */
export async function checkDecider(
  click: Click,
  pending: PendingOrder,
  language: Language,
  services: DispatchServices,
): Promise<void> {
  const { access, catalogue } = services
  const { order, kind } = pending
  const isRequester = access.samePerson(click.identity, order.requester)

  // Other people see this button only on a card that was confirmed just now.
  const isOldButton = kind === 'approve' && click.action === 'confirm' && !isRequester
  const asksForName = kind !== 'wait' && pending.nameToType !== undefined
  const decider = (asksForName ? nameButtons : buttons[kind])[click.action]
  if (decider === undefined || isOldButton) throw new UserError('not-a-decision')

  const role = await findClickersRole(click, pending, services)
  // An order that waits for other work is cancelled like a job, whichever role its command needs.
  if (decider === 'requester or operator' && (isRequester || isRoleAtLeast(role, 'operator'))) return

  const isOpenToOthers = decider.startsWith('anybody') || (decider === 'requester or admin' && role === 'admin')
  if (!isRequester && !isOpenToOthers) {
    throw new UserError('not-yours', { who: access.nameOf(order.requester), line: order.line })
  }

  const { role: needs } = catalogue.commandAt(order.path)
  const place = toRoleScopeWithoutPools(order, click.target)
  requireRole(role, { command: order.path, needs, identity: click.identity, place, language }, services)

  if (decider === 'anybody else') requireAnotherPerson(click.identity, order, services)
}

/** @throws UserError unless the approver is certainly not the requester */
function requireAnotherPerson(approver: Identity, order: Order, services: DispatchServices): void {
  const { access, catalogue, strings } = services

  if (access.samePerson(approver, order.requester)) {
    const who = nameApprovers(order, services).join(', ') || strings[order.language].common.none
    throw new UserError('own-approval', { role: catalogue.commandAt(order.path).role, who })
  }

  if (!access.areTwoPeople(approver, order.requester)) {
    const unnamed = [approver, order.requester].filter((identity) => access.person(identity) === undefined)
    throw new UserError('perhaps-one-person', { accounts: unnamed.join(', '), first: unnamed[0]! })
  }
}

async function findClickersRole(
  { identity, target }: Click,
  { kind, order }: PendingOrder,
  { access, catalogue, clusters }: DispatchServices,
): Promise<Role | undefined> {
  const command = catalogue.commandAt(order.path)
  const place = toRoleScopeWithoutPools(order, target)

  // A form does not say yet where it will act, so any pool of the requester is enough until it is submitted.
  const isOwnForm = kind === 'form' && access.samePerson(identity, order.requester)
  if (isOwnForm) return (await rightsFor(access, command, identity, place)).role

  return readCurrentRole({ identity, needs: command.role, place, within: order.within }, access, clusters)
}

/** Lists the earlier approvers who still hold the role, and who have not turned out to be the requester. */
export async function validApprovals(
  { order, approvedBy, approvedIn }: PendingOrder,
  { access, catalogue, clusters }: DispatchServices,
): Promise<Identity[]> {
  const { role: needs } = catalogue.commandAt(order.path)
  const valid: Identity[] = []

  for (const identity of approvedBy) {
    const place = toRoleScopeWithoutPools(order, approvedIn?.[identity] ?? order.target)
    const role = await readCurrentRole({ identity, needs, place, within: order.within }, access, clusters)
    if (isRoleAtLeast(role, needs) && access.areTwoPeople(identity, order.requester)) valid.push(identity)
  }
  return valid
}
