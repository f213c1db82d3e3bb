/**
 * Pushover lets a person acknowledge an alert on their phone, which Quorum learns from the message's "receipt". That
 * bypasses the chat and its role check, so the role is checked here.
 */
import { isGroup } from '../../../../config/people-kinds.ts'
import type { Target } from '../../../../core/message.ts'
import type { Access, Identity } from '../../../../core/roles.ts'

/**
 * Whether a person's receipt may acknowledge an incident. Like the button in their direct message, it needs the role operator
 * there or in a channel of the incident. Somebody without an account can answer in no other way, so their contact is enough.
 */
export function mayAcknowledgeByReceipt(
  person: string,
  { cluster, channels }: { cluster: string; channels: readonly Target[] },
  access: Access,
): boolean {
  const accounts = access.accountsOf(person)
  if (accounts.length === 0) return true

  const operators = [...accounts, ...channels].flatMap((channel) => access.whoMay('operator', { cluster, channel }))
  return operators.some((who) => accounts.some((account) => mayStandFor(who, account, access)))
}

/** Only the bot can ask a platform who is in a group, so a worker counts every account of that platform as a member. */
function mayStandFor(who: string, account: Identity, access: Access): boolean {
  if (isGroup(who)) return who.split(':')[0] === account.split(':')[0]
  return access.accountsOf(who).includes(account)
}
