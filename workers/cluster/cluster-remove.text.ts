/** The texts of the `cluster-remove` worker. */
import { rootLoginErrorsEn, rootLoginErrorsEs } from '../../src/cluster/hosts/root-login-texts.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      look: 'Check the node again',
      password: "Ask for root's password",
      replication: 'Delete the replication jobs',
      failback: 'Enable failback',
      remove: 'Remove it',
      check: 'Verify the result',
    },
    done: '{node} removed from {cluster}. Reinstall it before you start it on this network again',
    strings: {
      alive:
        '{node} still has the keys of the cluster. Wipe its disks or reinstall it before you plug in its network cable.',
      folder: 'Its old files remain. To delete them: rm -r /etc/pve/nodes/{node}',
      left: '{node} is still a member',
    },
    errors: {
      // The shared text suggests `job retry`, which can't repeat a job that needed an approval.
      'entered-root-password': {
        says: rootLoginErrorsEn['entered-root-password'].says,
        hint: 'cluster remove {host} unplugged:yes',
      },
      'still-listed': {
        says: 'Proxmox accepted the request, but {by} still lists {node} after {seconds} s.',
        hint: 'cluster info',
      },
    },
  },
  es: {
    steps: {
      look: 'Revisar el nodo otra vez',
      password: 'Pedir la contraseña de root',
      replication: 'Borrar los trabajos de replicación',
      failback: 'Activar el failback',
      remove: 'Quitarlo',
      check: 'Verificar el resultado',
    },
    done: '{node} quitado de {cluster}. Reinstálalo antes de encenderlo otra vez en esta red',
    strings: {
      alive:
        '{node} todavía tiene las claves del clúster. Borra sus discos o reinstálalo antes de conectar su cable de red.',
      folder: 'Sus archivos viejos quedan. Para borrarlos: rm -r /etc/pve/nodes/{node}',
      left: '{node} todavía es miembro',
    },
    errors: {
      'entered-root-password': rootLoginErrorsEs['entered-root-password'].says,
      'still-listed': 'Proxmox aceptó la solicitud, pero {by} todavía muestra a {node} después de {seconds} s.',
    },
  },
})
