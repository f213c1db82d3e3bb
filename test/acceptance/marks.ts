/**
 * How the suite recognizes what it has made. Each run draws a mark such as `quorum-acceptance-3fa9c1`, which begins the names
 * of its VMs and names its HA group and its ISO image. The marks are on the cluster, so `--clean` needs no record of a run.
 */
import { randomBytes } from 'node:crypto'
import type { Guest } from './witness.ts'

export const tag = 'quorum-acceptance'

export const drawMark = (): string => `${tag}-${randomBytes(3).toString('hex')}`

/** Fits the mark of every run. */
export const anyMark = `${tag}-[0-9a-f]{6}`

export const hasMark = (name: string, mark: string): boolean => new RegExp(`^${mark}(?:-\\w+|\\.iso)?$`).test(name)

/** It takes both, because somebody's clone of the suite's template inherits the tag. */
export const isOwnGuest = ({ type, name = '', tags = '' }: Guest, mark: string): boolean =>
  type === 'qemu' && hasMark(name, mark) && tags.split(/[;, ]/).includes(tag)
