/** The texts of the `storage-add` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      look: 'Check the storage server',
      secret: 'Wait for the password',
      add: 'Add the storage',
      reach: 'Check every node',
    },
    done: 'Storage {id} added: {nodes}',
    strings: {
      password: 'the password of {who} for storage {id}',
      keyring: 'the Ceph key of {who} for storage {id} (only the key)',
      overwritten: 'The first sector of the LUN {base} is overwritten.',
      perhapsOverwritten: 'The first sector of the LUN {base} may be overwritten.',
      mounted: 'The share may stay mounted at /mnt/pve/{id} on {node} until that node reboots.',
    },
    errors: {
      'lun-changed': {
        says: 'The LUN {base} ({size}) has changed since this job was planned. Nothing was changed.',
        hint: 'storage contents',
      },
    },
  },
  es: {
    steps: {
      look: 'Revisar el servidor de almacenamiento',
      secret: 'Esperar la contraseña',
      add: 'Agregar el almacenamiento',
      reach: 'Revisar todos los nodos',
    },
    done: 'Almacenamiento {id} agregado: {nodes}',
    strings: {
      password: 'la contraseña de {who} para el almacenamiento {id}',
      keyring: 'la clave de Ceph de {who} para el almacenamiento {id} (solo la clave)',
      overwritten: 'El primer sector de la LUN {base} quedó sobrescrito.',
      perhapsOverwritten: 'El primer sector de la LUN {base} puede haber quedado sobrescrito.',
      mounted: 'El recurso puede seguir montado en /mnt/pve/{id} en {node} hasta que ese nodo se reinicie.',
    },
    errors: {
      'lun-changed': 'La LUN {base} ({size}) cambió después de planificar este trabajo. No se cambió nada.',
    },
  },
})
