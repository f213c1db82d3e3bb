/**
 * Identifies the temporary copies of guests that restore tests run for a few minutes. They aren't real workloads, so
 * health checks and alerts ignore them.
 */

/** The tag of a test copy. Proxmox only sets it when the restore finishes. Until then the copy has a `create` lock. */
export const testCopyTag = 'quorum-restore-test'

export const isTestCopy = ({ tags }: { tags: readonly string[] }): boolean => tags.includes(testCopyTag)
