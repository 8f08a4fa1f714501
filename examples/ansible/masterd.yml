# Installs, changes and upgrades a cluster from the binary `masterd` and the directory `conf` next to this file.
- name: Install on all new hosts together
  hosts: masterd
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars: &paths
    home: "{{ masterd_home | default('/opt/masterd') }}"
    program: "{{ home }}/masterd"
  environment: &environment
    MASTERD_HOME: "{{ home }}"
  tasks:
    - name: Read the roles of the masters
      ansible.builtin.command: "{{ program }} status --roles"
      register: masters
      changed_when: false
      failed_when: false
      check_mode: false

    - name: Group the hosts by role
      ansible.builtin.group_by:
        key: masterd_{{ own_roles | select('in', ['leader', 'standby']) | sort | first | default('other') }}
      vars:
        rows: "{{ masters.stdout_lines | default([]) | map('split') }}"
        own_roles: "{{ rows | selectattr(0, '==', inventory_hostname) | map('last') }}"
      changed_when: false

    # One host at a time would never get a quorum. These tasks restart nothing.
    - name: Set up the hosts that are new, or see no leader
      when: "'leader' not in (masters.stdout | default('')).split()"
      block:
        - name: Create the user
          ansible.builtin.user:
            name: masterd
            system: true
            home: "{{ home }}"
            create_home: false
            shell: /usr/sbin/nologin

        # The daemons run as the owner of the log directory.
        - name: Create the directories
          ansible.builtin.file:
            path: "{{ item.path }}"
            state: directory
            owner: "{{ item.owner }}"
            mode: "0755"
          loop:
            - { path: "{{ home }}", owner: root }
            - { path: "{{ home }}/log", owner: masterd }

        - name: Install and start
          ansible.builtin.import_tasks: apply.yml
          vars:
            option: --start

# Broken masters are repaired first. The leader is last, so that leadership moves only once.
- name: Change one host at a time
  hosts: masterd_other:masterd_standby:masterd_leader
  serial: 1
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars: *paths
  environment: *environment
  tasks:
    - name: Install and restart
      ansible.builtin.import_tasks: apply.yml
      vars:
        option: --restart

    - name: Wait until the cluster is healthy
      ansible.builtin.command: "{{ program }} status --wait {{ masterd_wait | default(120) }}"
      changed_when: false
