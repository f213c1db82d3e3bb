/** A restore test runs a temporary copy of a guest for some minutes. It is nobody's workload, so checks and alerts leave it out. */

/** Proxmox sets the tag when the restore ends. Until then the copy has the lock `create`. */
export const testCopyTag = 'quorum-restore-test'

export const isTestCopy = ({ tags }: { tags: readonly string[] }): boolean => tags.includes(testCopyTag)
