# Copies the files to a host, and applies them with `option`: --start or --restart.
- name: Copy the binary
  ansible.builtin.copy:
    src: masterd
    dest: "{{ program }}"
    mode: "0755"
    validate: "%s --version"

- name: Create the directories of the configuration
  ansible.builtin.file:
    path: "{{ home }}/{{ item }}"
    state: directory
    group: masterd
    mode: "0750"
  loop: "{{ query('lines', 'find -L conf -type d') }}"

# The daemons must be able to read each file, also from a checkout with umask 077. The rights of others stay as they are:
# masters do not compare a file that others may not read, because it counts as secret.
- name: Copy the configuration
  ansible.builtin.copy:
    src: "{{ item[11:] }}"
    dest: "{{ home }}/{{ item[11:] }}"
    group: masterd
    mode: "{{ ('u=' ~ item[1:4] ~ ',g=r' ~ item[3] ~ ',o=' ~ item[7:10]) | replace('-', '') }}"
  # Each item has the form "-rw------- conf/tokens".
  loop: "{{ query('lines', 'find -L conf -type f ! -path conf/zookeeper.pem ! -path \"conf/fence/*\" -printf \"%M %p\" -exec echo \";\"') }}"
  diff: false

- name: Copy the key of ZooKeeper and the files of the fence agent
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: "{{ home }}/{{ item }}"
    owner: masterd
    mode: "0600"
  loop: "{{ query('lines', 'find -L conf -path conf/zookeeper.pem -o -type f -path \"conf/fence/*\"') }}"
  diff: false

- name: Check the configuration
  ansible.builtin.command: "{{ program }} check-config"
  changed_when: false

- name: Apply the files
  ansible.builtin.command: "{{ program }} install-units --local {{ option }} --json"
  register: units
  changed_when: units.rc != 0 or (units.stdout | from_json).changed
