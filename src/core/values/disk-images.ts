/**
 * Says which files and storages can be the source of a new VM's disk. Completion and `vm create` must agree on that.
 */

/** The endings of the files that Proxmox imports as a disk. It accepts them only in lower case. */
export const diskImageEndings = ['.qcow2', '.raw', '.vmdk'] as const

export const isDiskImage = (name: string): boolean => diskImageEndings.some((ending) => name.endsWith(ending))

/** An ESXi host is also a storage with the content type `import`, but it lists whole VMs and takes no downloads. */
export const holdsDiskImages = ({ type, content }: { type: string; content: readonly string[] }): boolean =>
  content.includes('import') && type !== 'esxi'
