/** Predicates for the storage types that fail in distinct ways. An "array" is an iSCSI storage. */

interface Typed {
  type?: string | undefined
}

export const isArray = ({ type }: Typed): boolean => type === 'iscsi'
export const isVolumeGroup = ({ type }: Typed): boolean => type === 'lvm'
export const isCephType = ({ type }: Typed): boolean => type === 'rbd' || type === 'cephfs'
