import { z } from 'zod'
import { findStorage } from '../../src/cluster/storage/find-storage.ts'
import { refuseUsedVolume } from '../../src/cluster/storage/storage-users.ts'
import { readVolumes } from '../../src/cluster/storage/volumes.ts'
import { arg, formatSize } from '../../src/core/args.ts'
import { defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { findNode, seenNow } from '../../src/core/guests/find.ts'
import { reads } from '../../src/core/needs.ts'
import { closestMatches } from '../../src/core/parsing/closest-matches.ts'
import { shellLine } from '../../src/core/shell.ts'
import storageDelete from '../../workers/storage/storage-delete.ts'

/** Content types that cannot be downloaded again. */
const precious = new Set(['images', 'rootdir', 'backup'])

/** Deletes one volume from a storage, unless a guest uses it. */
export default defineCommand({
  aliases: { es: ['eliminar', 'borrar'] },
  role: 'admin',
  risk: 'endangers',
  needs: [reads.storages, reads.guests, reads.nodes],
  args: z.object({ volume: arg.text(), node: arg.node().optional(), unprotect: arg.boolean().optional() }),
  positionals: ['volume'],
  text: {
    en: {
      summary: 'Delete a file or an unused disk from a storage',
      args: {
        volume: 'Volume, as in `storage contents`: NASAccess:iso/old.iso',
        node: 'Node, for a storage that is not shared',
        unprotect: 'Delete a backup even if it is protected',
      },
      words: {
        title: 'Delete {volid} ({size})',
        forGood: 'This cannot be undone.',
        protected: 'This backup is protected. Its protection is removed first.',
        clickMenu: 'Select storage {storage} under node {node}, select {name}, click "Remove"',
      },
      refusals: {
        'bad-volume': {
          says: '"{given}" is not a volume. It starts with the storage: NASAccess:iso/old.iso.',
          hint: 'storage contents',
        },
        'no-volume': { says: '{volid} does not exist on any node that is online.', hint: 'storage contents {storage}' },
        'no-volume-near': { says: '{volid} does not exist. Did you mean {near}?', hint: 'storage contents {storage}' },
        'which-node': { says: 'Several nodes have {volid}: {nodes}.', hint: 'storage delete {volid} node:{first}' },
      },
    },
    es: {
      summary: 'Borrar un archivo o un disco sin uso de un almacenamiento',
      args: {
        volume: 'Volumen, como en `storage contents`: NASAccess:iso/viejo.iso',
        node: 'Nodo, si el almacenamiento no es compartido',
        unprotect: 'Borrar un respaldo aunque esté protegido',
      },
      words: {
        title: 'Borrar {volid} ({size})',
        forGood: 'Esto no se puede deshacer.',
        protected: 'Este respaldo está protegido. Primero se quita su protección.',
        clickMenu: 'Selecciona el almacenamiento {storage} bajo el nodo {node}, selecciona {name}, clic en «Remove»',
      },
      refusals: {
        'bad-volume': {
          says: '«{given}» no es un volumen. Empieza con el almacenamiento: NASAccess:iso/viejo.iso.',
          hint: 'storage contents',
        },
        'no-volume': {
          says: '{volid} no existe en ningún nodo que esté en línea.',
          hint: 'storage contents {storage}',
        },
        'no-volume-near': { says: '{volid} no existe. ¿Quisiste decir {near}?', hint: 'storage contents {storage}' },
        'which-node': { says: 'Varios nodos tienen {volid}: {nodes}.', hint: 'storage delete {volid} node:{first}' },
      },
    },
  },
  phrases: {
    en: ['delete {iso}', 'delete an iso'],
    es: ['borrar {iso}'],
  },
  examples: [
    { say: 'storage delete NASAccess:iso/ubuntu-24.04.iso', plans: 'storage-delete' },
    { say: 'storage delete NASAccess:iso/ubuntu-24.04.is', refuses: 'no-volume-near' },
    { say: 'storage delete local:iso/alpine-virt-3.22.iso node:pve2', plans: 'storage-delete' },
    { say: 'storage delete local:iso/alpine-virt-3.22.iso', refuses: 'which-node' },
    { say: 'storage delete local-lvm:base-9000-disk-0', refuses: 'volume-of-guest' },
    {
      say: 'storage delete NASAccess:backup/vzdump-qemu-900-2025_01_31-02_00_00.vma.zst unprotect:true',
      refuses: 'no-volume',
    },
    { say: 'storage delete old.iso', refuses: 'bad-volume' },
    { say: 'storage delete NASAccess:iso/nothing-of-the-kind', refuses: 'no-volume' },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const { labels } = services.words[asker.language]
    const [, given = '', rest = ''] = /^([^:\s]+):(\S+)$/.exec(args.volume.trim()) ?? []
    if (rest === '') throw new Refused('bad-volume', { given: args.volume.slice(0, 80) })
    const [config, { nodes, storages }] = await Promise.all([
      proxmox.storageConfig({ signal }),
      proxmox.resources({ signal }),
    ])
    const { storage } = findStorage(config, given, cluster)
    const onlyNode = args.node === undefined ? undefined : findNode(nodes, args.node, cluster).name
    const here = seenNow(storages, nodes)
      .filter((one) => one.storage === storage && one.status === 'available')
      .filter(({ node }) => onlyNode === undefined || node === onlyNode)
    const { volumes, unread } = await readVolumes(services.volumes(cluster), here, { signal })
    const [error] = unread.values()
    if (error !== undefined) throw error
    const volid = `${storage}:${rest}`
    const found = volumes.filter(({ volume }) => volume.volid === volid)
    const [first] = found
    if (!first) {
      const volids = volumes.map(({ volume }) => volume.volid)
      const close = closestMatches(volid, volids)
      if (close.length > 0) throw new Refused('no-volume-near', { volid, storage, near: close.join(', ') })
      throw new Refused('no-volume', { volid, storage })
    }
    const { volume } = first
    const { node } = first.storage
    if (found.length > 1) {
      const names = found.map((one) => one.storage.node).join(', ')
      throw new Refused('which-node', { storage, volid, nodes: names, first: node })
    }
    const unprotect = volume.protected
    if (unprotect && !args.unprotect) throw new Refused('volume-protected', { storage, volume: rest })
    const isDisk = volume.content === 'images' || volume.content === 'rootdir'
    await refuseUsedVolume(proxmox, { volid, vmid: isDisk ? volume.vmid : undefined }, signal)
    const plan = run(storageDelete.job({ node, storage, volid, vmid: volume.vmid, isDisk, unprotect }), {
      title: say('title', { volid, size: formatSize(volume.size) }),
      node,
      shows: [
        { name: labels.content, value: volume.content },
        { name: labels.size, value: formatSize(volume.size) },
        { name: labels.node, value: node },
      ],
      warnings: [say('forGood'), ...(unprotect ? [say('protected')] : [])],
      explain: {
        shell: [
          ...(unprotect ? [shellLine`pvesh set /nodes/${node}/storage/${storage}/content/${volid} --protected 0`] : []),
          shellLine`pvesm free ${volid}   # ${node}`,
        ],
        clicks: [say('clickMenu', { storage, node, name: rest })],
      },
      state: { volid, size: volume.size, node },
    })
    return precious.has(volume.content) && plan.kind === 'run' ? { ...plan, risk: 'destroys' } : plan
  },
})
