both: host_vars
no_group: null
