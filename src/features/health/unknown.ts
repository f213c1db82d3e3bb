/**
 * Lets a health check report that it couldn't evaluate something, such as a disk without SMART data or a storage that
 * can't be read. The report then lists it as unknown, so that it isn't mistaken for healthy.
 */
import { getPrivilegeCoverage, type TokenRights } from '../../cluster/access/rights.ts'
import { type Reason, unobservedAfter } from '../../core/observed.ts'

/** The result for something that a check couldn't evaluate. */
export interface Unknown {
  /** Why it couldn't be evaluated. `reasons` in `texts.ts` has the sentence that users see for each code. */
  reason:
    | Reason['kind']
    | 'no-smart'
    | 'implausible'
    | 'unread-storage'
    | 'disabled-storage'
    | 'unread-history'
    | 'unread-backup-logs'
    | 'unread-placement'
    | 'reused-vmid'
    | 'out-of-reach'
    | 'booting'
    | 'no-quorum'
  /** What couldn't be evaluated, such as a node name or a VMID. */
  subject: string
  /** Specifics for the reason's text, such as the missing privilege. May be empty. */
  detail: string
}

export const unknown = (reason: Unknown['reason'], subject: string | number, detail = ''): Unknown => ({
  reason,
  subject: String(subject),
  detail,
})

/** Thrown by a check that can't evaluate its subject. As after a failed request, its earlier findings are kept. */
export class CannotJudge extends Error {
  readonly result: Unknown

  constructor(result: Unknown) {
    super(result.reason)
    this.result = result
  }
}

/** Converts an error that was thrown while checking `subject` to an unknown result. */
export function unknownAfter(error: unknown, subject: string | number): Unknown {
  if (error instanceof CannotJudge) return error.result

  const { kind, detail } = unobservedAfter(error).reason
  return unknown(kind, subject, detail)
}

/** Returns whether a token has the privilege on `path`, or on everything that matches a path like `/vms/{vmid}`. */
export const hasPrivilege = (permissions: TokenRights['permissions'], path: string, privilege: string): boolean =>
  getPrivilegeCoverage(permissions, path, privilege) === 'everywhere'
