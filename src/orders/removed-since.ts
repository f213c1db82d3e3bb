/**
 * Rejects requests and approvals that an account made before `team remove` removed it. A role check isn't enough for
 * that, because the account may have been added again, or may still have a role from quorum.yaml.
 */
import { UserError } from '../core/errors.ts'
import type { Access, Identity } from '../core/roles.ts'

/** Returns an error if one of the accounts has been removed since `decidedAtMs`, when it asked or approved. */
export async function findRemovalRefusal(
  accounts: readonly Identity[],
  decidedAtMs: number,
  access: Access,
): Promise<UserError | undefined> {
  for (const account of accounts) {
    const wasRemoved = await access.wasRemovedSince(account, decidedAtMs)
    if (wasRemoved) return new UserError('removed-since', { who: access.nameOf(account) })
  }
  return undefined
}

/** @throws UserError `removed-since` if the account has been removed since `decidedAtMs` */
export async function refuseIfRemoved(account: Identity, decidedAtMs: number, access: Access): Promise<void> {
  const refusal = await findRemovalRefusal([account], decidedAtMs, access)
  if (refusal) throw refusal
}
