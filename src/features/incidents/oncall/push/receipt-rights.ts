/**
 * Checks whether a user may acknowledge an incident from the Pushover app on their phone. We learn of such an
 * acknowledgement by polling the message's "receipt", which bypasses the chat and its role check, so we check the role
 * here instead.
 */

import { isGroup } from '../../../../config/people-kinds.ts'
import { directTargetOf } from '../../../../core/direct-messages.ts'
import type { Target } from '../../../../core/message.ts'
import type { Access, Identity } from '../../../../core/roles.ts'

/**
 * Returns whether the person's acknowledgement in Pushover should acknowledge the incident. As with the button in their
 * direct message, they must be an operator either there or in one of the incident's channels. A person without a chat
 * account is always allowed, because they have no other way to respond.
 */
export function mayAcknowledgeByReceipt(
  person: string,
  { cluster, channels }: { cluster: string; channels: readonly Target[] },
  access: Access,
): boolean {
  const accounts = access.accountsOf(person)
  if (accounts.length === 0) return true

  // A role in the person's direct messages counts too.
  const places = [...accounts.map(directTargetOf), ...channels]
  const operators = places.flatMap((channel) => access.whoMay('operator', { cluster, channel }))
  return operators.some((who) => accounts.some((account) => mayIncludeAccount(who, account, access)))
}

/**
 * Returns whether a role holder (a person, account or group) may include `account`. Worker processes can't look up
 * group members, as only the bot can, so we assume that a group includes every account on its platform.
 */
function mayIncludeAccount(who: string, account: Identity, access: Access): boolean {
  if (isGroup(who)) return who.split(':')[0] === account.split(':')[0]
  return access.accountsOf(who).includes(account)
}
