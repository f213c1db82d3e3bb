/**
 * Lets the acceptance test recognize what it has created on a cluster.
 *
 * Each run generates a random mark, such as `quorum-acceptance-3fa9c1`. The mark is the prefix of the run's VM names,
 * and the name of its HA group and ISO image. Since the marks are visible on the cluster, `--clean` doesn't need any
 * record of earlier runs.
 */
import { randomBytes } from 'node:crypto'
import type { Guest } from './witness.ts'

/** The Proxmox tag of the test's VMs, and the start of every mark. */
export const tag = 'quorum-acceptance'

export const drawMark = (): string => `${tag}-${randomBytes(3).toString('hex')}`

/** A regular expression source that matches the mark of any run. It can be passed wherever a `mark` is expected. */
export const anyMark = `${tag}-[0-9a-f]{6}`

/** Returns whether `name` is the mark itself, `MARK-suffix` or `MARK.iso`. */
export const hasMark = (name: string, mark: string): boolean => new RegExp(`^${mark}(?:-\\w+|\\.iso)?$`).test(name)

/**
 * Returns whether the test created this VM. We require the mark as well as the tag, because a user's clone of the
 * test's template inherits the tag.
 */
export const isOwnGuest = ({ type, name = '', tags = '' }: Guest, mark: string): boolean =>
  type === 'qemu' && hasMark(name, mark) && tags.split(/[;, ]/).includes(tag)
