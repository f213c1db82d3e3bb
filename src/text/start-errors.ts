/** The explanations of Proxmox's errors in `known-start-errors.ts`: why a guest didn't start or migrate. */
import { defineTranslation } from '../core/language.ts'

export const startErrorsEn = {
  'too-many-vcpus': {
    says: 'The VM has more vCPUs than the {threads} threads of the node. Give it fewer cores, or use a larger node.',
    hint: 'vm show {vmid}',
  },
  'node-too-old': {
    says: 'The node runs a version of Proxmox VE or QEMU that is too old for this guest.',
    hint: 'node update-check',
  },
  'no-kvm': {
    says: 'The node has no hardware virtualization.',
    hint: 'Enable VT-x or AMD-V in its firmware. If the node is a VM, enable nested virtualization.',
  },
  'no-memory-to-start': { says: 'The node cannot provide the memory that the VM asks for.', hint: 'capacity' },
  'cpu-not-supported': {
    says: 'The node does not support the CPU type or a CPU feature of the VM.',
    hint: 'vm show {vmid}',
  },
  'device-unavailable': {
    says: 'A passed-through device is missing on the node, or another guest is using it.',
    hint: 'vm show {vmid}',
  },
  'node-lacks-package': {
    says: 'The node lacks a package that a device of the VM needs.',
    hint: 'Install it in a shell on the node, then try again.',
  },
  'mtu-too-large': {
    says: 'The MTU of {key} is larger than that of its bridge on the node.',
    hint: 'In Proxmox, lower the MTU of {key} or raise that of the bridge.',
  },
  'hookscript-failed': {
    says: 'The hook script of the guest is missing on the node, or has failed.',
    hint: 'vm show {vmid}',
  },
  'settings-conflict': {
    says: 'Settings of the guest do not work together. The message of Proxmox names them.',
    hint: 'vm show {vmid}',
  },
  'migration-no-ssh': {
    says: 'The node cannot log in to the target by SSH, so nothing was moved.',
    hint: 'If the target is up, run pvecm updatecerts in a shell on both nodes.',
  },
  'migration-no-network': {
    says: 'The target has no single address in the migration network, so nothing was moved.',
    hint: 'In Proxmox, check "Migration Settings" under Datacenter, Options.',
  },
} as const

export const startErrorsEs = defineTranslation(startErrorsEn, {
  'too-many-vcpus':
    'La VM tiene más vCPU que los {threads} hilos del nodo. Dale menos núcleos, o usa un nodo más grande.',
  'node-too-old': 'El nodo tiene una versión de Proxmox VE o de QEMU muy antigua para este guest.',
  'no-kvm': {
    says: 'El nodo no tiene virtualización por hardware.',
    hint: 'Activa VT-x o AMD-V en su firmware. Si el nodo es una VM, activa la virtualización anidada.',
  },
  'no-memory-to-start': 'El nodo no puede dar la memoria que pide la VM.',
  'cpu-not-supported': 'El nodo no admite el tipo de CPU o una función de CPU de la VM.',
  'device-unavailable': 'Un dispositivo con passthrough falta en el nodo, o lo está usando otro guest.',
  'node-lacks-package': {
    says: 'Al nodo le falta un paquete que necesita un dispositivo de la VM.',
    hint: 'Instálalo desde una terminal del nodo y vuelve a intentarlo.',
  },
  'mtu-too-large': {
    says: 'La MTU de {key} es mayor que la de su bridge en el nodo.',
    hint: 'En Proxmox, baja la MTU de {key} o sube la del bridge.',
  },
  'hookscript-failed': 'El hook script del guest falta en el nodo, o falló.',
  'settings-conflict': 'Hay ajustes del guest que no funcionan juntos. El mensaje de Proxmox los nombra.',
  'migration-no-ssh': {
    says: 'El nodo no puede entrar al destino por SSH, así que no se movió nada.',
    hint: 'Si el destino está encendido, ejecuta pvecm updatecerts en una terminal de ambos nodos.',
  },
  'migration-no-network': {
    says: 'El destino no tiene una única dirección en la red de migración, así que no se movió nada.',
    hint: 'En Proxmox, revisa «Migration Settings» en Datacenter, Options.',
  },
})
