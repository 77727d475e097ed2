who: group_vars/all
only: all
