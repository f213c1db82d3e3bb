/** The texts of the `cluster-create` worker. */
import { clusterErrorsEn, clusterErrorsEs } from '../../src/cluster/nodes/membership/texts.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      look: 'Check the host',
      password: "Ask for root's password",
      create: 'Create the cluster',
      quorum: 'Wait for quorum',
    },
    done: 'Cluster {name} created: {first} has quorum',
    strings: {
      alone: 'The cluster has only one node.',
      stands: '{first} is in the cluster {name}',
    },
    errors: {
      'create-mistyped-password': {
        says: clusterErrorsEn['root-password'].says,
        hint: 'cluster create {nameAndLinks}',
      },
      'create-failed': {
        says: 'Proxmox reported an error while creating {name}.',
        hint: 'pvecm status; journalctl -u corosync -u pve-cluster   # on {first}',
      },
      'create-no-quorum': {
        says: '{name} was created on {first}, but has no quorum after {seconds} s.',
        hint: 'pvecm status; journalctl -u corosync -u pve-cluster   # on {first}',
      },
    },
  },
  es: {
    steps: {
      look: 'Revisar el equipo',
      password: 'Pedir la contraseña de root',
      create: 'Crear el clúster',
      quorum: 'Esperar el quórum',
    },
    done: 'Clúster {name} creado: {first} tiene quórum',
    strings: {
      alone: 'El clúster tiene un solo nodo.',
      stands: '{first} está en el clúster {name}',
    },
    errors: {
      'create-mistyped-password': {
        says: clusterErrorsEs['root-password'].says,
        hint: 'cluster create {nameAndLinks}',
      },
      'create-failed': {
        says: 'Proxmox informó un error al crear {name}.',
        hint: 'pvecm status; journalctl -u corosync -u pve-cluster   # en {first}',
      },
      'create-no-quorum': {
        says: '{name} se creó en {first}, pero no tiene quórum después de {seconds} s.',
        hint: 'pvecm status; journalctl -u corosync -u pve-cluster   # en {first}',
      },
    },
  },
})
