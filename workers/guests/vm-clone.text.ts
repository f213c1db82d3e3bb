/** The texts of the `vm-clone` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      find: 'Find the source',
      choose: 'Choose a VMID',
      clone: 'Clone the disks',
      check: 'Check the new VM',
      onboot: 'Turn off start at boot',
    },
    done: '{guest} {created} on {node}',
    // Spanish has a different form of "created" for VMs and for containers.
    strings: { qemu: 'created', lxc: 'created' },
  },
  es: {
    steps: {
      find: 'Buscar el origen',
      choose: 'Elegir un VMID',
      clone: 'Clonar los discos',
      check: 'Comprobar la VM nueva',
      onboot: 'Desactivar el inicio al arrancar',
    },
    done: '{guest} {created} en {node}',
    strings: { qemu: 'creada', lxc: 'creado' },
  },
})
