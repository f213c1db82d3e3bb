/** Tells apart the types of storage that fail in different ways. */

interface Typed {
  type?: string | undefined
}

export const isArray = ({ type }: Typed): boolean => type === 'iscsi'
export const isVolumeGroup = ({ type }: Typed): boolean => type === 'lvm'
export const isCephType = ({ type }: Typed): boolean => type === 'rbd' || type === 'cephfs'
