/**
 * Defines which files and storages can be the source of a new VM's disk. Autocompletion and `vm create` both use these
 * rules, so that they agree.
 */

/** The file extensions that Proxmox can import as a disk. It only accepts them in lowercase. */
export const diskImageEndings = ['.qcow2', '.raw', '.vmdk'] as const

export const isDiskImage = (name: string): boolean => diskImageEndings.some((ending) => name.endsWith(ending))

/**
 * Returns whether the storage can hold disk images to import. An ESXi storage also has the content type `import`, but
 * it lists whole VMs and doesn't accept downloads.
 */
export const holdsDiskImages = ({ type, content }: { type: string; content: readonly string[] }): boolean =>
  content.includes('import') && type !== 'esxi'
