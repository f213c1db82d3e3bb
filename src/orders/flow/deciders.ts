/**
 * Checks who may click the buttons of a pending order, which is waiting for a form, a confirmation, an approval or
 * other work.
 *
 * A chat may show a button to anyone, so we check every click against the user's current role. An approval
 * must come from a second person. Two accounts on different chat platforms only count as two people if Quorum knows who
 * owns them.
 */

import type { PendingOrder } from '../../core/cards/pending-order.ts'
import { UserError } from '../../core/errors.ts'
import type { Language } from '../../core/language.ts'
import type { ActionId } from '../../core/message.ts'
import type { Order } from '../../core/order.ts'
import { type Identity, isRoleAtLeast, type Role } from '../../core/roles.ts'
import { nameApprovers } from '../approvals.ts'
import type { Click, DispatchServices } from '../events.ts'
import { readCurrentRole, requireRole, toRoleScopeWithoutPools } from '../rights.ts'
import { runNowAction } from '../waiting/wait-card.ts'

type Decider = 'requester' | 'requester or admin' | 'requester or operator' | 'anybody' | 'anybody else'

/**
 * Who may click each button, by kind of pending order. They must also have the command's role, except to cancel an
 * order that is waiting for other work.
 */
const decidersByKind: Record<PendingOrder['kind'], Partial<Record<ActionId, Decider>>> = {
  form: { 'form.submit': 'requester', 'form.cancel': 'requester or admin' },
  wait: { cancel: 'requester or operator', [runNowAction]: 'requester' },
  confirm: { confirm: 'requester', cancel: 'requester or admin' },
  // `confirm` is allowed here for a requester who must confirm twice, and for a redelivered first confirmation.
  approve: { approve: 'anybody else', reject: 'anybody', cancel: 'requester or admin', confirm: 'requester' },
}

/**
 * The buttons of a confirmation that asks for the target's name, which is shown as a form. `confirm` is accepted too,
 * so that we can reply that the name is missing.
 */
const typedNameDeciders: (typeof decidersByKind)['confirm'] = { ...decidersByKind.form, ...decidersByKind.confirm }

/** Throws a user error unless the card has the clicked button and this user may click it. */
export async function checkDecider(
  click: Click,
  pending: PendingOrder,
  language: Language,
  services: DispatchServices,
): Promise<void> {
  const { access, catalogue } = services
  const { order, kind } = pending
  const isRequester = access.samePerson(click.identity, order.requester)

  // Other users can only see Confirm on an outdated card, just after the requester has confirmed.
  const isOldButton = kind === 'approve' && click.action === 'confirm' && !isRequester
  const asksForName = kind !== 'wait' && pending.nameToType !== undefined
  const decider = (asksForName ? typedNameDeciders : decidersByKind[kind])[click.action]
  if (decider === undefined || isOldButton) throw new UserError('not-a-decision')

  const role = await findClickersRole(click, pending, services)
  // An order that is waiting for other work can be cancelled like a job, regardless of its command's role.
  if (decider === 'requester or operator' && (isRequester || isRoleAtLeast(role, 'operator'))) return

  const { role: needs } = catalogue.commandAt(order.path)
  const place = toRoleScopeWithoutPools(order, click.target)
  const requirement = { command: order.path, needs, identity: click.identity, place, language }
  // Reject a user without a role first, because the next error quotes the command.
  if (role === undefined) requireRole(role, requirement, services)

  const isOpenToOthers = decider.startsWith('anybody') || (decider === 'requester or admin' && role === 'admin')
  if (!isRequester && !isOpenToOthers) {
    throw new UserError('not-yours', { who: access.nameOf(order.requester), line: order.line })
  }

  requireRole(role, requirement, services)

  if (decider === 'anybody else') requireAnotherPerson(click.identity, order, services)
}

/** Throws a user error unless we are certain that the approver and the requester are different people. */
function requireAnotherPerson(approver: Identity, order: Order, services: DispatchServices): void {
  const { access, catalogue, strings } = services

  if (access.samePerson(approver, order.requester)) {
    const who = nameApprovers(order, services) || strings[order.language].common.none
    throw new UserError('own-approval', { role: catalogue.commandAt(order.path).role, who })
  }

  if (!access.areTwoPeople(approver, order.requester)) {
    const unlinkedAccounts = [approver, order.requester].filter((identity) => access.person(identity) === undefined)
    throw new UserError('perhaps-one-person', { accounts: unlinkedAccounts.join(', '), first: unlinkedAccounts[0]! })
  }
}

async function findClickersRole(
  { identity, target }: Click,
  { kind, order }: PendingOrder,
  { access, catalogue, clusters }: DispatchServices,
): Promise<Role | undefined> {
  const command = catalogue.commandAt(order.path)
  const place = toRoleScopeWithoutPools(order, target)

  // We don't know which pool a form will affect until it is submitted, so the requester's role in any pool is enough.
  const isOwnForm = kind === 'form' && access.samePerson(identity, order.requester)
  if (isOwnForm) return (await access.rightsOf(identity, command, place)).role

  return readCurrentRole({ identity, needs: command.role, place, within: order.within }, access, clusters)
}

/**
 * Returns the earlier approvers who still have the role, haven't been removed from the team since they approved, and
 * haven't turned out to be the same person as the requester.
 */
export async function validApprovals(
  { order, approvedBy, approvedIn, approvedAtMs }: PendingOrder,
  { access, catalogue, clusters }: DispatchServices,
): Promise<Identity[]> {
  const { role: needs } = catalogue.commandAt(order.path)
  const valid: Identity[] = []

  for (const identity of approvedBy) {
    if (await access.wasRemovedSince(identity, approvedAtMs?.[identity] ?? order.askedAt)) continue

    const place = toRoleScopeWithoutPools(order, approvedIn?.[identity] ?? order.target)
    const role = await readCurrentRole({ identity, needs, place, within: order.within }, access, clusters)
    if (isRoleAtLeast(role, needs) && access.areTwoPeople(identity, order.requester)) valid.push(identity)
  }
  return valid
}
